import CompactEncoding
import Hypercore
import TestSupport
import Testing

@testable import Corestore

/// Transactions that do not fit in memory, so that SQLite writes pages to the log before the commit, and some of them
/// again.
@Suite struct LogFramesTests {
  private static func open(_ directory: String) throws -> (SQLiteStorage, Corestore) {
    let storage = try SQLiteStorage(directory: directory, options: StoreOptions(durability: .normal))
    try storage.database.execute("PRAGMA cache_size = 10")
    return (
      storage,
      try Corestore(storage: storage, secrets: MemorySecrets(), primaryKey: Fixed32([UInt8](repeating: 7, count: 32)))
    )
  }

  private static func blocks(_ round: Int) -> [[UInt8]] {
    (0..<60).map { [UInt8](repeating: UInt8(truncatingIfNeeded: round &+ $0), count: 900 + $0) }
  }

  /// The blocks of a log as they are found in the files alone, like after the end of all processes.
  private static func recovered(_ directory: String) throws -> Int {
    let copy = TemporaryDirectory()
    for name in ["store.db", "store.db-wal"] {
      let command = try Command("/bin/cp", ["\(directory)/\(name)", "\(copy.path)/\(name)"]).start().finish()
      #expect(command.status == 0)
    }
    let database = try Database(path: copy.path + "/store.db", mode: .write, busyTimeoutMilliseconds: 0)
    #expect(try database.texts("PRAGMA integrity_check") == ["ok"])
    return Int(try database.integer("SELECT count(*) FROM blocks") ?? -1)
  }

  @Test func whatIsRolledBackNeverOverwritesWhatOthersCommit() throws {
    let directory = TemporaryDirectory()
    let (_, one) = try Self.open(directory.path)
    let log = try one.get(name: "log")
    let (_, other) = try Self.open(directory.path)
    let same = try other.get(name: "log")
    var expected: [[UInt8]] = []
    for round in 0..<8 {
      #expect(throws: CancellationError.self) {
        try one.write {
          for part in 0..<3 { try log.append(Self.blocks(round + part)) }
          throw CancellationError()
        }
      }
      try same.append([[UInt8(round)]])
      expected.append([UInt8(round)])
      if round % 2 == 0 {
        try one.write {
          for part in 0..<3 { try log.append(Self.blocks(round + part)) }
          try log.setUserData("round", [UInt8(round)])
        }
        for part in 0..<3 { expected += Self.blocks(round + part) }
      }
      #expect(try Self.recovered(directory.path) == expected.count)
    }
    let found = try other.read { try (0..<same.length).map { try same.block(at: $0) } }
    #expect(found == expected)
    #expect(try one.health().problems.isEmpty)
    #expect(try log.audit().faults.isEmpty)
  }
}

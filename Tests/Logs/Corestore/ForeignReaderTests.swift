import Corestore
import Glibc
import Hypercore
import TestSupport
import Testing

/// A reader without permission to write the store, or to create the files that coordinate its users.
///
/// Root gives up its permissions in a child process that becomes another user. Other users remove the write permission
/// of the files, and restore it for each write.
@Suite struct ForeignReaderTests {
  private let directory = TemporaryDirectory()

  /// A child process that reads the whole log and prints its length for each line of input.
  private struct Reader {
    let process: RunningCommand
    var answers = 0

    init(_ directory: String) throws {
      let user = Command.isRoot ? "65534" : "0"
      process = try Command(Command.tool("store-helper"), ["lengths", directory, user]).start()
    }

    mutating func read() throws -> String {
      try process.send([0x0a])
      answers += 1
      let count = answers
      try process.wait { output, errors in output.utf8.count { $0 == 0x0a } >= count }
      return String(decoding: process.output, as: UTF8.self).split(separator: "\n").last.map(String.init) ?? ""
    }
  }

  private func setRights(_ isWritable: Bool) {
    chmod(directory.path, isWritable ? 0o755 : 0o555)
    for name in ["store.db", "store.db-wal", "store.db-shm", "notify"] {
      chmod(directory.path + "/" + name, isWritable ? 0o644 : 0o444)
    }
  }

  /// Runs `body` with the permissions of the owner.
  private func write<R>(_ body: () throws -> R) rethrows -> R {
    setRights(true)
    defer { setRights(false) }
    return try body()
  }

  @Test func otherUsersCanReadAtAnyTime() throws {
    defer { setRights(true) }
    try write { _ = try Corestore(directory: directory.path).get(name: "log").append([[1], [2]]) }
    // No process has the store open.
    #expect(access(directory.path + "/store.db-wal", F_OK) != 0)
    var reader = try Reader(directory.path)
    #expect(try reader.read() == "length 2")
    #expect(try reader.read() == "length 2")
    // Writers that open and close the store at once.
    for length in 3...5 as ClosedRange<UInt64> {
      #expect(try write { try Corestore(directory: directory.path).get(name: "log").append([[1]]) } == length)
      #expect(try reader.read() == "length \(length)")
    }
    // A writer that stays, a second reader, and a writer that comes after all others have gone.
    var second = try write {
      let store = try Corestore(directory: directory.path)
      let log = try store.get(name: "log")
      try log.truncate(to: 1)
      setRights(false)
      #expect(try reader.read() == "length 1")
      var second = try Reader(directory.path)
      #expect(try second.read() == "length 1")
      for length in 2...40 as ClosedRange<UInt64> {
        #expect(try log.append([[UInt8](repeating: 7, count: 5000)]) == length)
        #expect(try reader.read() == "length \(length)")
      }
      return second
    }
    for reader in [reader, second] { #expect(try reader.process.finish().status == 0) }
    second = try Reader(directory.path)
    #expect(try second.read() == "length 40")
    #expect(try write { try Corestore(directory: directory.path).get(name: "log").append([[1]]) } == 41)
    #expect(try second.read() == "length 41")
  }
}

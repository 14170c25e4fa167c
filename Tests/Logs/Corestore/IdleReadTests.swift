import Corestore
import Glibc
import Hypercore
import TestDisk
import TestSupport
import Testing

@testable import Corestore

/// Reads outside of a transaction, whose place in the write-ahead log is kept without a lock.
@Suite struct IdleReadTests {
  /// Blocks that are long enough for a page of their own, and that show which commit wrote them.
  private static func block(_ index: Int, _ round: Int) -> [UInt8] {
    [UInt8](repeating: UInt8(truncatingIfNeeded: index &* 31 &+ round &* 7), count: 16_000 + index)
  }

  /// While one connection reads a block, another one replaces all blocks, at each call of the first in turn. The reader
  /// gets the block as it was before, or as it is now.
  @Test(arguments: [false, true])
  func aReadSeesOneStateWhateverHappensMeanwhile(restartsTheLog: Bool) throws {
    var interrupted = 0
    for call in 0... {
      let directory = TemporaryDirectory()
      let disk = TestDisk("idle-\(restartsTheLog)-\(call)")
      var options = StoreOptions(durability: .normal)
      let writer = try Corestore(directory: directory.path, options: options)
      let written = try writer.get(name: "log")
      try written.append((0..<40).map { Self.block($0, 0) })
      options.fileSystem = disk.name
      options.isReadOnly = true
      let reader = try Corestore(directory: directory.path, options: options)
      let read = try reader.get(name: "log")
      #expect(try read.get(0) == Self.block(0, 0))
      let storage = try #require(writer.context.storage as? SQLiteStorage)
      if restartsTheLog { storage.copyLog(patience: .zero) }
      var wasInterrupted = false
      disk.interrupt(after: call) {
        wasInterrupted = true
        for round in 1...2 {
          try? writer.write {
            try written.truncate(to: 0)
            try written.append((0..<40).map { Self.block($0, round) })
          }
          if restartsTheLog { storage.copyLog(patience: .zero) }
        }
      }
      let found = try read.get(33)
      disk.cancelInterruption()
      #expect(found == Self.block(33, 0) || found == Self.block(33, 2), "call \(call)")
      #expect(try read.get(34) == Self.block(34, wasInterrupted ? 2 : 0), "call \(call)")
      guard wasInterrupted else { break }
      interrupted += 1
    }
    #expect(interrupted > 2)
  }

  /// Three connections append, truncate and read. Every read sees the newest commit.
  @Test func readsFollowOtherConnections() throws {
    let directory = TemporaryDirectory()
    let seed = UInt64.random(in: 0...UInt64.max)
    var generator = SeededGenerator(seed: seed)
    let stores = try (0..<3).map { _ in try Corestore(directory: directory.path) }
    let logs = try stores.map { try $0.get(name: "log") }
    var blocks: [[UInt8]] = []
    for step in 0..<600 {
      let index = Int.random(in: 0..<3, using: &generator)
      switch Int.random(in: 0..<10, using: &generator) {
      case 0 where !blocks.isEmpty:
        let length = Int.random(in: 0..<blocks.count, using: &generator)
        try logs[index].truncate(to: UInt64(length))
        blocks.removeSubrange(length...)
      case 1, 2:
        let new = [UInt8](repeating: UInt8(truncatingIfNeeded: step), count: 200)
        try logs[index].append([new])
        blocks.append(new)
      case 3:
        try stores[index].context.turn {
          for log in logs { #expect(log.length == blocks.count, "seed \(seed), step \(step)") }
          let new = [UInt8(truncatingIfNeeded: step)]
          try logs[index].append([new])
          blocks.append(new)
          try stores[(index + 1) % 3].write { try logs[(index + 1) % 3].append([new]) }
          blocks.append(new)
          #expect(try logs[index].get(UInt64(blocks.count - 1)) == new, "seed \(seed), step \(step)")
        }
      case 4:
        try stores[index].read { #expect(logs[index].length == blocks.count, "seed \(seed), step \(step)") }
      default:
        let chosen = Int.random(in: 0...blocks.count, using: &generator)
        let found = try logs[index].get(UInt64(chosen))
        #expect(found == (chosen < blocks.count ? blocks[chosen] : nil), "seed \(seed), step \(step)")
      }
    }
  }

  /// A finished reader does not prevent a restart of the log, and neither does a turn that is over.
  @Test func theLogStartsAnewBesideAnIdleReader() throws {
    let directory = TemporaryDirectory()
    let storage = try SQLiteStorage(directory: directory.path, options: StoreOptions(durability: .normal))
    storage.gauge.limit = 64
    let store = try Corestore(storage: storage, secrets: MemorySecrets())
    let log = try store.get(name: "log")
    try log.append([[1]])
    let reader = try Corestore(directory: directory.path, options: StoreOptions(isReadOnly: true))
    let read = try reader.get(name: "log")
    for _ in 0..<3 {
      #expect(try read.get(0) == [1])
      let found = try reader.context.turn { try reader.read { try read.get(0) } }
      #expect(found == [1])
      var longest: UInt32 = 0
      while let length = storage.database.walIndex?.length, length >= longest {
        longest = length
        try #require(longest < 1000)
        try log.append([[UInt8](repeating: 7, count: 10_000)])
      }
    }
    #expect(read.length == log.length)
    #expect(try store.health().problems.isEmpty)
  }

  /// A turn keeps its lock between two reads, which hold back the log like one that takes as long.
  @Test func aTurnSeesNewCommits() throws {
    let directory = TemporaryDirectory()
    let (one, other) = (try Corestore(directory: directory.path), try Corestore(directory: directory.path))
    let log = try one.get(name: "log")
    try log.append([[1]])
    let same = try other.get(name: "log")
    try other.context.turn {
      #expect(same.length == 1)
      try log.append([[2]])
      #expect(same.length == 2)
      #expect(try same.get(1) == [2])
      try same.append([[3]])
      #expect(try log.get(2) == [3])
      #expect(throws: CancellationError.self) { try other.write { throw CancellationError() } }
      #expect(try same.get(2) == [3])
    }
  }
}

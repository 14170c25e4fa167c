import Glibc
import Hypercore
import TestSupport
import Testing

@testable import Corestore

/// The write-ahead log can always be copied to the database file, and is when the store closes.
@Suite struct CheckpointRoomTests {
  private static let canMount =
    (try? Command("unshare", ["-m", "mount", "-t", "tmpfs", "none", "/tmp"]).run().status) == 0

  private let directory = TemporaryDirectory()
  private let block = [UInt8](repeating: 7, count: 100_000)

  private func onSmallDisk(_ body: (SQLiteStorage, Corestore, Hypercore) throws -> Void) throws {
    try #require(Command("mount", ["-t", "tmpfs", "-o", "size=30m", "none", directory.path]).run().status == 0)
    defer { _ = try? Command("umount", ["-l", directory.path]).run() }
    let storage = try SQLiteStorage(directory: directory.path)
    let store = try Corestore(storage: storage, secrets: MemorySecrets())
    try body(storage, store, store.get(name: "log"))
    #expect(try store.health().problems.isEmpty)
  }

  enum Past: CaseIterable { case none, longerLog, holes }

  @Test(.enabled(if: canMount, "mounting needs root"), arguments: Past.allCases)
  func theLogIsCopiedAfterOthersHaveFilledTheDisk(past: Past) throws {
    try onSmallDisk { storage, store, log in
      if past != .none {
        try log.append(Array(repeating: block, count: 80))
        storage.copyLog(patience: .zero)
      }
      if past == .holes {
        try log.clear(0..<80)
        let hasHoles = try FreePages(storage).punch()
        #expect(hasHoles && storage.emptyLog(patience: .zero))
      }
      try log.append(Array(repeating: block, count: 30))
      _ = try Command("sh", ["-c", "cat /dev/zero >filler; truncate -s -8K filler"], folder: directory.path).run()
      #expect(storage.emptyLog(patience: .zero))
      let last = try log.block(at: log.length - 1)
      #expect(last == block)
    }
  }

  @Test(.enabled(if: canMount, "mounting needs root")) func aCommitThatCouldNeverBeCopiedIsRefused() throws {
    try onSmallDisk { storage, _, log in
      #expect(throws: StoreError.diskFull(path: storage.database.path)) {
        try log.append(Array(repeating: block, count: 200))
      }
      try log.append(Array(repeating: block, count: 120))
      #expect(storage.emptyLog(patience: .zero))
    }
  }

  @Test(arguments: [false, true]) func closingLeavesNothingInTheLog(hasReader: Bool) throws {
    let store = try Corestore(directory: directory.path)
    let log = try store.get(name: "log")
    try log.append([block])
    let reader = try hasReader ? Corestore(directory: directory.path, options: StoreOptions(isReadOnly: true)) : nil
    _ = try reader?.get(name: "log").block(at: 0)
    try store.close()
    let path = directory.file("store.db-wal")
    #expect(hasReader ? Room.taken(by: path) == 0 : access(path, F_OK) != 0)
    #expect(throws: StoreError.self) { try log.append([block]) }
    let stored = try (reader ?? Corestore(directory: directory.path)).get(name: "log").block(at: 0)
    #expect(stored == block)
  }
}

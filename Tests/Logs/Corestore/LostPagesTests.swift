import Glibc
import Hypercore
import TestDisk
import TestSupport
import Testing

@testable import Corestore

/// A failed sync, after which the system no longer knows which pages it has not written.
@Suite struct LostPagesTests {
  private let directory = TemporaryDirectory()

  private func open(_ disk: TestDisk, _ durability: StoreOptions.Durability = .full) throws -> Corestore {
    var options = StoreOptions(durability: durability, busyTimeoutMilliseconds: 1000)
    options.fileSystem = disk.name
    return try Corestore(directory: directory.path, options: options)
  }

  /// Cuts the power and returns the length of the log that is found afterwards.
  private func lengthAfterCut(_ disk: TestDisk, _ seed: UInt64) throws -> UInt64 {
    var random = SeededGenerator(seed: seed)
    disk.cutPower(after: 0)
    try disk.restart(using: &random)
    let store = try Corestore(directory: directory.path)
    #expect(try store.health().problems.isEmpty)
    let log = try store.get(name: "log")
    #expect(try log.audit().faults.isEmpty)
    return log.length
  }

  @Test(arguments: 0..<10 as Range<UInt64>) func laterCommitsReachTheDisk(seed: UInt64) throws {
    let disk = TestDisk("lost-\(seed)")
    do {
      let store = try open(disk)
      let log = try store.get(name: "log")
      try log.append([[1]])
      // No sync followed these commits, so the failed sync below loses their pages.
      for i in 0..<5 as Range<UInt8> { try store.write(durability: .relaxed) { try log.setUserData("note", [i]) } }
      disk.failSyncs(1)
      #expect(throws: StoreError.self) { try log.append([[2]]) }
      #expect(log.length == 1)
      #expect(try log.append([[3]]) == 2)
      #expect(store.isDurable)
      #expect(access(directory.path + "/store.db-unsynced", F_OK) != 0)
    }
    #expect(try lengthAfterCut(disk, seed) == 2)
  }

  @Test func commitsFailWhileTheDiskFails() throws {
    let disk = TestDisk("failing")
    do {
      let store = try open(disk)
      let log = try store.get(name: "log")
      try log.append([[1]])
      try store.write(durability: .relaxed) { try log.setUserData("note", [1]) }
      disk.failSyncs(.max)
      for _ in 0..<3 { #expect(throws: StoreError.self) { try log.append([[2]]) } }
      #expect(throws: StoreError.self) { try store.write(durability: .relaxed) { try log.setUserData("note", [2]) } }
      #expect(throws: StoreError.self) { try store.makeDurable() }
      #expect(!store.isDurable)
      // Stored blocks can still be read.
      #expect(try log.block(at: 0) == [1])
    }
    // Another process, which has not met the failed sync.
    #expect(access(directory.path + "/store.db-unsynced", F_OK) == 0)
    disk.failSyncs(0)
    do { #expect(try open(disk).get(name: "log").append([[3]]) == 2) }
    #expect(try lengthAfterCut(disk, 1) == 2)
  }

  /// The pages are lost from memory too, not only on the disk.
  @Test func lostPagesAreReported() throws {
    let disk = TestDisk("gone")
    do {
      let store = try open(disk)
      let log = try store.get(name: "log")
      try log.append([[1]])
      try store.write(durability: .relaxed) { try log.setUserData("note", [1]) }
      disk.failSyncs(.max)
      #expect(throws: StoreError.self) { try log.append([[2]]) }
      disk.failSyncs(0)
      try disk.forgetPages()
      do {
        try log.append([[3]])
        Issue.record("a page of the log is gone")
      } catch let error as StoreError {
        #expect(error.category == .integrity)
        #expect(error.description.contains("start them again"))
      }
    }
    // The undamaged part is still there, and no damaged page was copied.
    let store = try open(disk)
    let log = try store.get(name: "log")
    #expect(log.length == 1)
    #expect(try log.userData("note") == nil)
    #expect(try log.append([[3]]) == 2)
    #expect(try store.health().problems.isEmpty)
  }

  /// Pages that were copied to the database file but not synced, because a reader still used the log, are written again
  /// too. The log still has them, but restarts soon.
  @Test(arguments: 0..<10 as Range<UInt64>) func unsyncedPagesAreWrittenAgain(seed: UInt64) throws {
    let disk = TestDisk("copied-\(seed)")
    do {
      var options = StoreOptions(busyTimeoutMilliseconds: 1000)
      options.fileSystem = disk.name
      let storage = try SQLiteStorage(directory: directory.path, options: options)
      let store = try Corestore(storage: storage, secrets: SecretDirectory(storeDirectory: directory.path))
      let log = try store.get(name: "log")
      for i in 0..<20 as Range<UInt8> { try log.append([[UInt8](repeating: i, count: 3000)]) }
      try open(disk).read {
        try log.append([[1]])
        storage.copyLog(patience: .zero)
        #expect(storage.database.walIndex?.isCopied == false)
      }
      // The first sync is the one of the log.
      disk.failSyncs(1, after: 1)
      storage.copyLog(patience: .zero)
      #expect(storage.database.hasLostPages)
      try log.append([[2]])
      storage.copyLog(patience: .zero)
      #expect(storage.database.walIndex?.isCopied == true)
      try log.append([[3]])
      #expect(storage.database.walIndex.map { $0.length < 10 } == true)
    }
    #expect(try lengthAfterCut(disk, seed) == 23)
  }
}

import Glibc
import Hypercore
import TestSupport
import Testing

@testable import Corestore

/// Files that are moved, replaced or removed while a process has the store open.
@Suite struct FileNamesTests {
  private let folder = TemporaryDirectory()
  private var path: String { folder.path + "/store" }

  enum Harm: CaseIterable {
    case folder, database, log, index
  }

  /// Moves a file or the folder away, and returns a function that moves it back.
  private func move(_ harm: Harm) throws -> () -> Void {
    let names: [Harm: String] = [.folder: "", .database: "/store.db", .log: "/store.db-wal", .index: "/store.db-shm"]
    let (old, new) = (path + (names[harm] ?? ""), folder.path + "/elsewhere")
    try #require(rename(old, new) == 0)
    return { rename(new, old) }
  }

  private func expectUnavailable(_ body: () throws -> Void) {
    do {
      try body()
      Issue.record("it continued without its file")
    } catch {
      #expect((error as? StoreUnavailable)?.category == .temporary, "\(error)")
    }
  }

  @Test(arguments: Harm.allCases, [StoreOptions.Durability.full, .normal])
  func commitsFailWithoutTheFile(_ harm: Harm, _ durability: StoreOptions.Durability) throws {
    let store = try Corestore(directory: path, options: StoreOptions(durability: durability))
    let log = try store.get(name: "log")
    try log.append([[1]])
    let undo = try move(harm)
    for _ in 0..<3 { expectUnavailable { try log.append([[2]]) } }
    #expect(throws: StoreUnavailable.self) { try store.checkFiles() }
    // Reading does no harm.
    #expect(log.length == 1)
    undo()
    try store.checkFiles()
    #expect(try log.append([[3]]) == 2)
    #expect(try Corestore(directory: path).get(name: "log").block(at: 1) == [3])
  }

  @Test func removalIsDetectedAfterALongPause() throws {
    let store = try Corestore(directory: path)
    let log = try store.get(name: "log")
    // Wait until a check of the folder alone is enough.
    try eventually("the folder is old enough") { FileStamp(path)!.isSettled(at: now) }
    for _ in 0..<3 { try log.append([[1]]) }
    let undo = try move(.log)
    expectUnavailable { try log.append([[2]]) }
    undo()
    for _ in 0..<3 { try log.append([[1]]) }
    #expect(log.length == 6)
  }

  private var now: Int {
    var now = timespec()
    clock_gettime(CLOCK_REALTIME, &now)
    return now.tv_sec * 1_000_000_000 + now.tv_nsec
  }

  /// The time stamp of the folder does not show that a parent folder was moved.
  @Test func movedParentFolderIsDetected() throws {
    let store = try Corestore(directory: path + "/deep/store")
    let log = try store.get(name: "log")
    try eventually("the folder is old enough") { FileStamp(path + "/deep/store")!.isSettled(at: now) }
    try log.append([[1]])
    let undo = try move(.folder)
    var written = 0
    do {
      try eventually("the move is noticed") {
        for _ in 0..<10 {
          try log.append([[1]])
          written += 1
        }
        return false
      }
    } catch { #expect(error is StoreUnavailable, "\(error)") }
    undo()
    // Nothing was lost: all blocks are in the moved folder.
    #expect(try Corestore(directory: path + "/deep/store").get(name: "log").length == UInt64(1 + written))
  }

  /// Another store has taken the place of the open one.
  @Test func replacementStoreIsNotTouched() throws {
    do {
      let store = try Corestore(directory: path)
      let log = try store.get(name: "log")
      try log.append([[1]])
      _ = try move(.folder)
      let other = try Corestore(directory: path)
      try other.get(name: "log").append([[7], [8]])
      expectUnavailable { try log.append([[2]]) }
      #expect(try other.get(name: "log").append([[9]]) == 3)
    }
    #expect(try Corestore(directory: path).get(name: "log").length == 3)
    #expect(try Corestore(directory: folder.path + "/elsewhere").get(name: "log").length == 1)
  }

  /// Acknowledged commits are not lost when the write-ahead log is removed: the process that has it open saves them.
  @Test func commitsInARemovedLogAreSaved() throws {
    let store = try Corestore(directory: path)
    let log = try store.get(name: "log")
    try log.append([[1], [2]])
    unlink(path + "/store.db-wal")
    expectUnavailable { try log.append([[3]]) }
    // This is the state after a kill of the process at this moment.
    let copy = folder.path + "/copy"
    #expect(try Command("cp", ["-r", path, copy]).run().status == 0)
    unlink(copy + "/store.db-shm")
    try Corestore.adopt(directory: copy) { _ in }
    let saved = try Corestore(directory: copy)
    #expect(try saved.get(name: "log").length == 2)
    #expect(try saved.health().problems.isEmpty)
  }

  @Test func bulkWriteDetectsTheRemoval() throws {
    let store = try Corestore(directory: path)
    expectUnavailable {
      try store.writeInBulk {
        try store.get(name: "log").append([[1]])
        _ = try move(.folder)
      }
    }
  }

  /// Between opening a file and recording its name, the folder can be moved.
  @Test func replacementDuringOpeningIsDetected() throws {
    let folder = TemporaryDirectory()
    let path = try folder.write("store.db", [1])
    let opened = FileStamp(path)
    try #require(rename(path, folder.file("elsewhere")) == 0)
    try folder.write("store.db", [2])
    #expect(FileNames(database: path, opened: opened).missing() == path)
    #expect(FileNames(database: path, opened: nil).missing() == nil)
  }
}

import Corestore
import Glibc
import Hypercore
import TestSupport
import Testing

/// A copied store can be read but not written. A moved store stays the original.
@Suite struct CopyTests {
  private let folder = TemporaryDirectory()
  private var path: String { folder.file("store") }

  private func make() throws { try Corestore(directory: path).get(name: "log").append([[1]]) }

  private func run(_ program: String, _ arguments: String...) throws {
    let result = try Command(program, arguments, folder: folder.path).run()
    guard result.status == 0 else { throw CommandError(result.messages) }
  }

  private func append(_ name: String) throws {
    try Corestore(directory: folder.file(name), options: StoreOptions(create: false)).get(name: "log").append([[2]])
  }

  private func expectCopy(_ name: String, isOriginalThere: Bool = true) throws {
    let error = UnsafeWriteError.copiedStore(
      path: folder.file(name), original: path, isOriginalThere: isOriginalThere)
    #expect(throws: error, "\(name)") { try append(name) }
    let reader = try Corestore(directory: folder.file(name), options: StoreOptions(isReadOnly: true))
    #expect(try reader.get(name: "log").block(at: 0) == [1])
    #expect(try reader.placeProblem() == error)
  }

  @Test func copiesAreReadOnly() throws {
    try make()
    try run("cp", "-r", "store", "plain")
    try run("cp", "-a", "store", "archive")
    try run("bash", "-c", "mkdir tar && tar -C store -c . | tar -C tar -x")
    for name in ["plain", "archive", "tar"] { try expectCopy(name) }
    // The refused attempts have changed neither the copies nor the original.
    for name in ["plain", "archive", "tar"] { try expectCopy(name) }
    try append("store")
    #expect(try Corestore(directory: path).placeProblem() == nil)
  }

  @Test func movedAndLinkedStoresStayWritable() throws {
    try make()
    try run("ln", "-s", "store", "link")
    try append("link")
    try run("mv", "store", "moved")
    try append("moved")
    // A new store may be created in the old place.
    try make()
    for name in ["store", "moved", "store"] { try append(name) }
    // The error names the last place of the original.
    try run("cp", "-r", "moved", "copy")
    #expect(
      throws: UnsafeWriteError.copiedStore(
        path: folder.file("copy"), original: folder.file("moved"), isOriginalThere: true)
    ) { try append("copy") }
  }

  /// Each folder would have its own write-ahead log for the one file.
  @Test func linkedDatabaseIsRefused() throws {
    try make()
    try run("cp", "-al", "store", "linked")
    let error = UnsafeWriteError.linkedDatabase(path: folder.file("linked"), other: path)
    #expect(throws: error) { try append("linked") }
    #expect(throws: error) { try Corestore.adopt(directory: folder.file("linked")) { _ in } }
    try append("store")
    try run("rm", "-r", "store")
    try append("linked")
  }

  @Test func copyCanBeAdopted() throws {
    try make()
    try run("cp", "-r", "store", "copy")
    struct Stop: Error {}
    #expect(throws: Stop.self) { try Corestore.adopt(directory: folder.file("copy")) { _ in throw Stop() } }
    try expectCopy("copy")
    try run("rm", "-r", "store")
    try expectCopy("copy", isOriginalThere: false)
    let length = try Corestore.adopt(directory: folder.file("copy")) { try $0.get(name: "log").length }
    #expect(length == 1)
    try append("copy")
  }

  /// A store from a version that did not record the place is accepted where it is.
  @Test func storeWithoutAPlaceIsAccepted() throws {
    try make()
    try run("sqlite3", "store/store.db", "DELETE FROM meta WHERE key = 'place'")
    try run("cp", "-r", "store", "copy")
    try append("copy")
    try append("store")
    try run("cp", "-r", "store", "second")
    try expectCopy("second")
  }

  /// Without the primary key, a copy has no logs that both stores could write.
  @Test func copyWithoutSecretsIsAccepted() throws {
    try make()
    try run("cp", "-r", "store", "copy")
    try run("rm", "-r", "copy/secrets")
    let store = try Corestore(directory: folder.file("copy"))
    #expect(try store.get(name: "log").length == 1 && !store.get(name: "log").isWritable)
    // With the secrets it is a copy that must be refused.
    try run("cp", "-r", "store/secrets", "copy/secrets")
    try expectCopy("copy")
  }

  @Test func snapshotHasNoPlace() throws {
    try make()
    mkdir(folder.file("new"), 0o700)
    let store = try Corestore(directory: path, options: StoreOptions(isReadOnly: true))
    try Snapshot(of: store, to: folder.file("new/store.db")).finish()
    #expect(try Command("ls", [folder.file("new")]).run().text == "store.db\n")
    #expect(try !readFile(folder.file("new/store.db")).contains(Array(path.utf8)))
    var info = stat()
    #expect(stat(folder.file("new/store.db"), &info) == 0 && info.st_mode & 0o777 == 0o600)
    try run("cp", "-r", "store/secrets", "new/secrets")
    try append("new")
  }
}

/// Only its owner can access a new store, until the owner shares it.
@Suite struct PermissionTests {
  private let folder = TemporaryDirectory()

  private func modes(_ names: String...) throws -> [String] {
    try names.map { try Command("stat", ["-c", "%a", folder.file($0)]).run().lines.first ?? "" }
  }

  @Test func newStoreIsPrivate() throws {
    let store = try Corestore(directory: folder.file("a/store"))
    try store.get(name: "log").append([[1]])
    #expect(try modes("a", "a/store", "a/store/secrets") == ["700", "700", "700"])
    #expect(
      try modes("a/store/store.db", "a/store/store.db-wal", "a/store/notify", "a/store/secrets/seed")
        == ["600", "600", "600", "600"])
  }

  @Test func sharedStoreStaysShared() throws {
    do { _ = try Corestore(directory: folder.file("store")) }
    _ = try Command("chmod", ["770", folder.file("store")]).run()
    _ = try Command("chmod", ["660", folder.file("store/store.db")]).run()
    unlink(folder.file("store/notify"))
    let store = try Corestore(directory: folder.file("store"))
    try store.get(name: "log").append([[1]])
    #expect(try modes("store", "store/store.db", "store/store.db-wal") == ["770", "660", "660"])
    // The user's umask applies.
    #expect(["660", "640"].contains(try modes("store/notify")[0]))
  }
}

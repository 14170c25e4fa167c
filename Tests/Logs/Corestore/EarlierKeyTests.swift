import CompactEncoding
import Corestore
import Glibc
import Hypercore
import TestSupport
import Testing

/// A primary key that is older than the database, so that the store does not know the logs written with it.
@Suite struct EarlierKeyTests {
  private let directory = TemporaryDirectory()

  private func loseDatabase() { for name in ["", "-wal", "-shm"] { unlink("\(directory.path)/store.db\(name)") } }

  @Test func lostLogIsNotRestarted() throws {
    let key: Fixed32
    do {
      let store = try Corestore(directory: directory.path)
      #expect(try !store.hasEarlierPrimaryKey())
      let log = try store.get(name: "log")
      key = log.key
      try log.append([[1], [2]])
      // Opening the store again changes nothing.
      #expect(try !Corestore(directory: directory.path).hasEarlierPrimaryKey())
    }
    loseDatabase()
    let store = try Corestore(directory: directory.path)
    #expect(try store.hasEarlierPrimaryKey())
    #expect(throws: UnsafeWriteError.lostLog(path: directory.path, name: "log", key: key)) {
      try store.get(name: "log")
    }
    #expect(try !store.has(name: "log") && store.list().isEmpty)
    #expect(throws: SessionError.storageEmpty) { try store.get(name: "log", create: false) }
    #expect(try Corestore(directory: directory.path).hasEarlierPrimaryKey())
    // An explicit request creates the log, which is an ordinary log from then on.
    try store.get(unwritten: "log").append([[3]])
    #expect(try store.get(name: "log").append([[4]]) == 2)
  }

  /// A log that was fetched from a peer by its key continues where it ended.
  @Test func fetchedLogCanBeContinued() throws {
    let other = try Corestore.inMemory()
    let key: Fixed32
    do {
      let log = try Corestore(directory: directory.path).get(name: "log")
      key = log.key
      try log.append([[1], [2]])
      try copy(log, to: other.get(key: key))
    }
    loseDatabase()
    let store = try Corestore(directory: directory.path)
    try copy(other.get(key: key), to: store.get(key: key))
    #expect(try !store.get(key: key).isWritable)
    let log = try store.get(unwritten: "log")
    #expect(log.key == key && log.length == 2)
    #expect(try log.append([[3]]) == 3)
    #expect(try Corestore(directory: directory.path).get(name: "log").isWritable)
  }

  private func copy(_ source: Hypercore, to target: Hypercore) throws {
    for index in 0..<source.length {
      let upgrade = ProofRequest.Upgrade(start: target.length, length: source.length - target.length)
      let nodes = target.length > index ? try target.missingNodes(block: index) : 0
      try target.apply(
        source.proof(
          for: ProofRequest(
            block: .init(index: index, nodes: nodes), upgrade: upgrade.length > 0 ? upgrade : nil,
            manifest: target.manifest == nil)))
    }
  }

  /// A store whose creation was interrupted has written nothing.
  @Test func interruptedCreationCanBeRepeated() throws {
    do { _ = try SQLiteStorage(directory: directory.path) }
    do { _ = try SecretDirectory(storeDirectory: directory.path).establishPrimaryKey(Fixed32()) }
    let store = try Corestore(directory: directory.path)
    #expect(try !store.hasEarlierPrimaryKey())
    try store.get(name: "log").append([[1]])
  }

  /// After a change of the primary key, the old one no longer matters.
  @Test func logsOfANewKeyCanBeStarted() throws {
    do { _ = try Corestore(directory: directory.path) }
    loseDatabase()
    do { _ = try Corestore(directory: directory.path) }
    unlink(directory.path + "/secrets/seed")
    try Corestore.renewPrimaryKey(directory: directory.path)
    let store = try Corestore(directory: directory.path)
    #expect(try !store.hasEarlierPrimaryKey())
    try store.get(name: "log").append([[1]])
  }
}

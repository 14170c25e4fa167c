import Autobase
import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import Protomux
import Registry
import RegistryNode
import Replication
import TestSupport
import Testing

/// The data that peers without the right to write get from a node, and the requests that it carries out for them.
@Suite struct SharingTests {
  /// A peer that can connect to the node and knows keys of logs.
  private final class Reader {
    let store: Corestore
    let replicator: StoreReplicator
    let topic: WakeupTopic
    private let driver: NodeDriver
    private let ends = (MemoryCluster.End(), MemoryCluster.End())
    private let now: UInt64

    init(_ driver: NodeDriver, now: UInt64 = 1_000) throws {
      self.driver = driver
      self.now = now
      store = try Corestore.inMemory()
      replicator = StoreReplicator(store: store)
      topic = WakeupTopic(secret: driver.node.base.key)
      replicator.add(topic)
      let hash = [UInt8](repeating: 5, count: 64)
      ends.0.stream = replicator.attach(ends.0, role: .initiator, handshakeHash: hash, now: now)
      ends.1.stream = driver.replicator.attach(ends.1, role: .responder, handshakeHash: hash, now: now)
      try run()
    }

    /// Requests a log, and returns how many blocks the node sends.
    func fetch(_ key: Fixed32) throws -> UInt64 {
      let log = try store.get(key: key)
      replicator.activate(log)
      try run()
      return log.contiguousLength
    }

    /// Announces the log of a writer.
    func announce(_ key: Fixed32) throws {
      topic.announce([Checkout(key: key, length: 7)])
      try run()
      driver.received(at: now)
      try run()
    }

    private func run() throws {
      while true {
        let frames = (ends.0.mux.takeFrames(), ends.1.mux.takeFrames())
        if frames.0.isEmpty, frames.1.isEmpty { return }
        try ends.1.receive(frames.0, now: now)
        driver.replicator.flush()
        try ends.0.receive(frames.1, now: now)
        replicator.flush()
      }
    }
  }

  private final class Events {
    var all: [NodeEvent] = []
  }

  private func driver(_ store: Corestore, _ events: Events, _ shared: SharedLogs = .some([])) throws -> NodeDriver {
    var settings = NodeDriver.Settings()
    settings.sharedLogs = shared
    let driver = NodeDriver(
      try RegistryNode(store), replicator: StoreReplicator(store: store), settings: settings,
      generator: SeededGenerator(seed: 1))
    driver.onEvent = { events.all.append($0) }
    driver.start(at: 1_000)
    return driver
  }

  private func storeWithNotes() throws -> (Corestore, notes: Fixed32, diary: Fixed32) {
    let store = try Corestore.inMemory(primaryKey: Fixed32())
    let logs = try ["notes", "diary"].map { name in
      let log = try store.get(name: name)
      try log.append([[1], [2], [3]])
      return log
    }
    return (store, logs[0].key, logs[1].key)
  }

  @Test func peersGetOnlyRegistryAndSharedLogs() throws {
    let (store, notes, diary) = try storeWithNotes()
    let events = Events()
    let driver = try driver(store, events, .some([discoveryKey(of: diary)]))
    let reader = try Reader(driver)
    #expect(try reader.fetch(diary) == 3)
    for _ in 0..<2 { #expect(try reader.fetch(notes) == 0) }
    // The node reports the refused request once.
    #expect(events.all == [.refusedLog(notes)])
    let status = try driver.node.base.status()
    for key in [driver.node.base.key] + status.views.map(\.key) {
      #expect(try reader.fetch(key) == store.get(key: key).length)
    }
    // A caller that may read the status does not learn the keys of other logs from it.
    let logs = try #require(driver.status(at: 0).live).logs
    #expect(logs.filter { !$0.isOfRegistry }.map(\.key) == [diary] && logs.count > 1)
  }

  @Test func allLogsCanBeShared() throws {
    let (store, notes, diary) = try storeWithNotes()
    let reader = try Reader(try driver(store, Events(), .all))
    #expect(try reader.fetch(notes) == 3 && reader.fetch(diary) == 3)
  }

  /// When a stranger announces a log as if it were a writer's, the node neither fetches the log nor reveals it.
  @Test func strangersAreNotFollowed() throws {
    let (store, notes, _) = try storeWithNotes()
    let events = Events()
    let driver = try driver(store, events)
    let reader = try Reader(driver)
    let unknown = Blake2b.hash([1])
    let count = try store.list().count
    for key in [notes, unknown] {
      try reader.announce(key)
      #expect(!driver.node.base.wantedCores.contains { $0.key == key })
      #expect(try reader.fetch(key) == 0)
    }
    #expect(try store.list().count == count && !store.has(key: unknown))
    // After the log's writer has become a member, the node wants the log.
    try driver.node.base.append(RegistryOperation.addWriter(WriterKey(unknown)).encoded())
    driver.committed(at: 1_000)
    #expect(driver.node.base.wantedCores.contains { $0.key == unknown && $0.isActive })
  }

  /// A member that joins late needs the cores that the views had before the indexers changed.
  @Test func earlierCoresOfViewsAreShared() throws {
    let cluster = MemoryCluster(seed: 3)
    let (first, second) = (try cluster.add(), try cluster.add())
    cluster.connectAll()
    for name in ["a", "b"] { try first.put(name) }
    let before = try first.node.base.status().views
    let key = try #require(second.node.localKey)
    try first.node.base.append(RegistryOperation.addWriter(WriterKey(key)).encoded())
    first.driver.committed(at: cluster.now)
    let isDone = try cluster.run { try first.status().viewKey != before.first?.key && second.node.base.isIndexer }
    #expect(isDone)
    for (driver, name) in [(first.driver, "first"), (second.driver, "second")] {
      let reader = try Reader(driver, now: cluster.now)
      for view in before where view.signedLength > 0 {
        #expect(try reader.fetch(view.key) >= view.signedLength, "\(view.name) of the \(name) node")
      }
    }
    #expect(!(first.events + second.events).contains { if case .refusedLog = $0 { true } else { false } })
  }
}

@Suite struct RegistryRightsTests {
  /// The callers that may write: without a list of writers, with a list, and when writing is open to all.
  @Test func rightsDependOnTheKey() {
    let keys = (1...3).map { Blake2b.hash([$0]) }
    let (writer, root, stranger) = (keys[0], keys[1], keys[2])
    let cases: [(RegistryRights, mayWrite: [Bool])] = [
      (RegistryRights(unnamedWriters: .none), [false, false, false]),
      (RegistryRights(unnamedWriters: .none, writers: [writer], administrators: [root]), [true, true, false]),
      (RegistryRights(unnamedWriters: .all), [true, true, true]),
    ]
    for (rights, mayWrite) in cases {
      #expect([writer, root, stranger].map { rights.allow($0, .write) } == mayWrite)
      #expect(rights.allow(stranger, .read) && !rights.allow(stranger, .admin))
      #expect(rights.allow(root, .admin) == rights.administrators.contains(root))
    }
  }
}

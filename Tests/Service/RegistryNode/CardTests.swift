import Autobase
import CompactEncoding
import HypercoreCrypto
import Registry
import RegistryNode
import Testing

/// Cards, with which nodes describe themselves to others.
@Suite struct CardTests {
  private func presence(_ cluster: MemoryCluster, _ asked: Int, of member: MemoryCluster.Member) -> NodePresence {
    cluster.members[asked].driver.cards.presence(of: member.node.localKey ?? Fixed32(), now: cluster.now)
  }

  /// Names, versions and operations reach nodes over two hops. Each node also stores them for processes that start
  /// later.
  @Test func cardsReachAllNodes() throws {
    let cluster = MemoryCluster(seed: 1)
    for name in ["anna", "ben", "carla"] { try cluster.add(name: name) }
    for member in cluster.members[1...] {
      try cluster.members[0].node.base.append(
        RegistryOperation.addWriter(WriterKey(try #require(member.node.localKey))).encoded())
    }
    cluster.connect(0, 1)
    cluster.connect(1, 2)
    try cluster.run(10_000)
    for asked in 0..<3 {
      for member in cluster.members {
        let key = try #require(member.node.localKey)
        let card = try #require(cluster.members[asked].driver.card(of: key))
        #expect(card.writer == key && card.server == member.node.serverKeyPair?.publicKey)
        #expect(card.operations == RegistryOperation.ids)
        #expect(try cluster.members[asked].node.card(of: key)?.name == card.name)
        #expect(presence(cluster, asked, of: member) == .up)
      }
    }
    let names = try cluster.members.map { try cluster.members[0].node.card(of: #require($0.node.localKey))?.name }
    #expect(names.map { $0?.description } == ["anna", "ben", "carla"])
  }

  /// All nodes soon know who is online, no matter how they are connected. Old cards do not count.
  @Test func silenceIsDetected() throws {
    let cluster = MemoryCluster(seed: 2)
    for _ in 0..<4 { try cluster.add() }
    cluster.connect(0, 1)
    cluster.connect(1, 2)
    cluster.connect(2, 3)
    try cluster.run(8_000)
    let last = cluster.members[3]
    #expect(presence(cluster, 0, of: last) == .up)
    try cluster.isolate(3)
    #expect(presence(cluster, 2, of: last) == .checking)
    try cluster.run(6_000)
    #expect(presence(cluster, 2, of: last) == .silent, "its connection ended, and no card of it has arrived since")
    try cluster.run(10_000)
    #expect(presence(cluster, 0, of: last) == .silent)
    // A new node receives the old card, but does not take it as a sign of life.
    let late = try cluster.add()
    cluster.connect(2, 4)
    try cluster.run(1_000)
    #expect(late.driver.card(of: try #require(last.node.localKey)) != nil)
    #expect(presence(cluster, 4, of: last) == .checking)
    #expect(presence(cluster, 4, of: cluster.members[2]) == .up)
    try cluster.run(10_000)
    #expect(presence(cluster, 4, of: last) == .silent)
    #expect(presence(cluster, 4, of: cluster.members[0]) == .up)
    // The node comes back through another connection.
    cluster.connect(3, 0)
    try cluster.run(8_000)
    for asked in [0, 1, 2, 4] { #expect(presence(cluster, asked, of: last) == .up) }
  }

  /// A node of another program sends no cards, and the others work without them. Its votes show that it is online.
  @Test func nodesWithoutCardsAreAccepted() throws {
    let cluster = MemoryCluster(seed: 3)
    let (anna, other, carla) = (try cluster.add(), try cluster.add(cards: false), try cluster.add())
    let key = try #require(other.node.localKey)
    cluster.connectAll()
    for member in [other, carla] {
      try anna.node.base.append(
        RegistryOperation.addWriter(WriterKey(try #require(member.node.localKey))).encoded())
      anna.driver.committed(at: cluster.now)
      #expect(try cluster.run { member.node.base.isIndexer })
    }
    func standing() throws -> NodePresence? {
      anna.driver.nodes(at: cluster.now).first { $0.key == key }?.presence
    }
    try cluster.run(120_000)
    #expect(anna.driver.card(of: key) == nil)
    #expect(presence(cluster, 0, of: carla) == .up)
    #expect(try standing() == .unknown, "nothing was written for two minutes")
    try anna.put("question")
    anna.driver.committed(at: cluster.now)
    try cluster.run(5_000)
    #expect(try standing() == .up, "it has voted")
    try cluster.isolate(1)
    try cluster.run(60_000)
    try anna.put("another one")
    anna.driver.committed(at: cluster.now)
    try cluster.run(5_000)
    #expect(try standing() == .unknown)
  }

  /// The node reports to its operator which nodes became silent, and which came back.
  @Test func silenceIsReported() throws {
    let cluster = MemoryCluster(seed: 5)
    let (anna, ben) = (try cluster.add(), try cluster.add(name: "ben"))
    let carla = try cluster.add()
    for member in [ben, carla] {
      try anna.node.base.append(
        RegistryOperation.addWriter(WriterKey(try #require(member.node.localKey))).encoded())
    }
    cluster.connectAll()
    try cluster.run(20_000)
    func told() -> [String] {
      anna.events.compactMap { event in
        switch event {
        case .silent(let card): "\(card.name) is silent"
        case .heardAgain(let card): "\(card.name) is back"
        default: nil
        }
      }
    }
    #expect(told() == [])
    try cluster.isolate(1)
    try cluster.run(30_000)
    #expect(told() == ["ben is silent"])
    cluster.connect(1, 0)
    try cluster.run(30_000)
    #expect(told() == ["ben is silent", "ben is back"])
  }
}

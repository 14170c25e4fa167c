import Autobase
import CompactEncoding
import HTTP
import JSON
import Registry
import RegistryHTTP
import RegistryNode
import Testing

/// Clients that follow the changes over HTTP see what the view holds, also when the order of its end changes.
@Suite struct ChangeFeedTests {
  /// A client that keeps what it is told, by the block of each change.
  private final class Client {
    private let service: RegistryService
    private var feed: ChangeFeed
    private(set) var position = ""
    private(set) var entries: [UInt64: String] = [:]
    private(set) var truncationCount = 0

    init(_ node: RegistryNode, _ target: String = "/changes") throws {
      service = RegistryService(node, rights: RegistryRights(unnamedWriters: .none))
      feed = try Self.feed(node, HTTPRequest("GET", target))
    }

    private static func feed(_ node: RegistryNode, _ request: HTTPRequest) throws -> ChangeFeed {
      let router = Router(access: Access(isOpen: true), observer: Observer(node))
      guard case .follow(let feed) = router.step(for: request) else { throw RegistryNodeError.notInitialized }
      return feed
    }

    /// Connects again, as browsers do.
    func reconnect(to node: RegistryNode? = nil) throws {
      feed = try Self.feed(
        node ?? service.node, HTTPRequest("GET", "/changes?consistency=local", ["Last-Event-ID": position]))
    }

    /// Takes in events until there are none, or only the first portion.
    func read(_ portionCount: Int = .max, from node: RegistryNode? = nil) throws {
      let service = node.map { RegistryService($0, rights: RegistryRights(unnamedWriters: .none)) } ?? service
      for _ in 0..<portionCount {
        let text = String(decoding: try service.respond(to: [feed.question])[0].get(), as: UTF8.self)
        if text.isEmpty { return }
        for line in text.split(separator: "\n") {
          if line.hasPrefix("id: ") { position = String(line.dropFirst(4)) }
          guard line.hasPrefix("data: ") else { continue }
          let change = try JSON(parsing: line.dropFirst(6))
          if let length = change["length"]?.unsigned {
            truncationCount += 1
            entries = entries.filter { $0.key < length }
          } else if let block = change["seq"]?.unsigned {
            entries[block] = change["value"]?["name"]?.string
          }
        }
      }
    }
  }

  private final class Observer: NodeObserver, @unchecked Sendable {
    let node: RegistryNode
    let figures = NodeFigures()
    init(_ node: RegistryNode) { self.node = node }
    func status() throws -> NodeStatus { try NodeStatus(node, live: nil) }
  }

  /// What a client should know that has followed from the beginning.
  private func expected(_ node: RegistryNode) throws -> [UInt64: String] {
    let client = try Client(node, "/changes?since=0")
    try client.read()
    #expect(client.entries.count == (try node.entryCount()))
    return client.entries
  }

  @Test func clientContinuesWhereItWas() throws {
    let cluster = MemoryCluster(seed: 1)
    let member = try cluster.add()
    try member.put("before")
    let client = try Client(member.node)
    try client.read()
    #expect(client.entries.isEmpty)
    try member.put("one")
    try client.read()
    try client.reconnect()
    for number in 0..<2_000 { try member.put("more \(number)") }
    // One portion is limited; the rest follows.
    try client.read(1)
    #expect(1...1_000 ~= client.entries.count)
    try client.reconnect()
    try client.read()
    #expect(client.entries.count == 2_001)
    #expect(client.truncationCount == 0)
    // Another registry at the same address.
    let other = try MemoryCluster(seed: 2).add()
    try other.put("elsewhere")
    try client.reconnect(to: other.node)
    try client.read(from: other.node)
    #expect(Array(client.entries.values) == ["elsewhere"])
  }

  @Test func clientHearsThatTheOrderHasChanged() throws {
    let cluster = MemoryCluster(seed: 3)
    for _ in 0..<3 { try cluster.add() }
    cluster.connectAll()
    let first = cluster.members[0]
    for member in cluster.members.dropFirst() {
      try first.node.base.append(RegistryOperation.addWriter(WriterKey(try #require(member.node.localKey))).encoded())
      first.driver.committed(at: cluster.now)
      #expect(try cluster.run { member.node.base.isIndexer })
    }
    try first.put("common")
    first.driver.committed(at: cluster.now)
    try cluster.run(5_000)
    let clients = try cluster.members.map { try Client($0.node, "/changes?since=0&consistency=local") }
    for client in clients { try client.read() }
    // Each node goes on alone, so that the order of what they write is open.
    for number in cluster.members.indices { try cluster.isolate(number) }
    for (number, member) in cluster.members.enumerated() {
      for count in 0..<5 { try member.put("\(number) \(count)") }
      try clients[number].read()
      #expect(clients[number].entries.count == 6)
    }
    // Half of them come back to a node that has changed its mind meanwhile.
    cluster.connectAll()
    try cluster.run(20_000)
    try clients[0].reconnect()
    for (member, client) in zip(cluster.members, clients) {
      try client.read()
      #expect(client.entries.count == 16)
      #expect(client.entries == (try expected(member.node)))
    }
    #expect(clients.contains { $0.truncationCount > 0 })
  }
}

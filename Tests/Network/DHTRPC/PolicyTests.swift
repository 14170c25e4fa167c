import ByteCoding
import JSON
import TestSupport
import Testing

@testable import DHTRPC

/// Decisions of the reference, from `05-policies`.
@Suite struct PolicyTests {
  @Test func ownAddress() throws {
    let cases = try Vectors.load("05-policies").list("ownAddress")
    #expect(!cases.isEmpty)
    for item in cases {
      let name = try item.text("name")
      var sampler = AddressSampler()
      for (number, (sample, after)) in try zip(item.addresses("samples"), item.list("after")).enumerated() {
        sampler.add(sample)
        let expected = try after.isNull ? nil : after.address()
        let verdict: AddressSampler.Verdict =
          expected.map { $0.port == 0 ? .changingPort($0.host) : .known($0) } ?? .unknown
        #expect(sampler.verdict == verdict, "\(name), sample \(number)")
      }
    }
  }

  @Test func routingTable() throws {
    let section = try Vectors.load("05-policies").at("routingTable")
    var table = RoutingTable(center: try section.fixed32("own"))
    var refused: [DHTAddress] = []
    for address in try section.addresses("nodes") {
      let node = TableNode(address: address, id: address.nodeID, added: 0, pinged: 0, heard: 0)
      if !table.add(node) { refused.append(address) }
    }
    #expect(refused == (try section.addresses("refusedBecauseFull")))
    for item in try section.list("closest") {
      let (target, nodes) = try (item.fixed32("target"), item.addresses("nodes"))
      #expect(table.closest(to: target).map(\.address) == nodes)
    }
  }

  /// The same nodes are asked in the same order, the same ones are told, and the result is the same.
  @Test func queries() throws {
    for item in try Vectors.load("05-policies").at("queries").list("cases") {
      var replay = try QueryReplay(item)
      try replay.run()
      let name = try item.text("name")
      #expect(replay.closest == (try item.addresses("closest")), "\(name)")
      let events = try item.list("events").map { try QueryReplay.event($0) }
      #expect(replay.events == events, "\(name)")
    }
  }
}

/// A query in a network that answers one request after the other. A node that is down is slow at its first turn, and does
/// not answer at its second one.
private struct QueryReplay {
  private var query: Query
  private let network: [DHTAddress: JSON]
  private(set) var events: [String] = []
  private var waiting: [(node: DHTAddress, isSlow: Bool)] = []

  init(_ item: JSON) throws {
    var options = QueryOptions()
    options.startNodes = try item.at("given").isNull ? [] : item.addresses("given")
    query = Query(target: try item.fixed32("target"), own: try item.fixed32("own"), options: options) { _ in true }
    if query.missingNodes != nil {
      query.add(table: try item.addresses("knownFromTable"), bootstrap: [try item.address("bootstrap")])
    }
    network = Dictionary(uniqueKeysWithValues: try item.list("network").map { (try $0.address("address"), $0) })
  }

  var closest: [DHTAddress] { query.result.closest.map(\.from) }

  static func event(_ event: JSON) throws -> String {
    guard let kind = ["ask", "answer", "timeout", "downHint"].first(where: { event[$0] != nil }) else {
      throw VectorError("no event: \(event.text())")
    }
    return "\(kind) \(try event.text(kind)) \(event["to"]?.string ?? "")"
  }

  private func name(_ node: DHTAddress) -> String { "\(node)" }

  private mutating func ask() {
    for hint in query.takeHints() { events.append("downHint \(name(hint.node)) \(name(hint.to))") }
    while let node = query.next() {
      events.append("ask \(name(node)) ")
      waiting.append((node, false))
    }
  }

  mutating func run() throws {
    ask()
    while !query.isDone {
      let (node, isSlow) = waiting.removeFirst()
      guard let state = network[node] else { throw VectorError("\(name(node)) is not in the network") }
      let kind = try state.text("state")
      if kind != "down" {
        let message = DHTResponse(
          transaction: 0, to: node, id: node.nodeID, closerNodes: try state.addresses("closer"),
          error: kind == "error" ? 1 : 0)
        events.append("answer \(name(node)) ")
        query.answered(DHTReply(message, from: node), wasSlow: false)
        ask()
      } else if isSlow {
        events.append("timeout \(name(node)) ")
        query.failed(node, isDown: true, wasSlow: true)
        ask()
      } else {
        query.slowed()
        ask()
        waiting.append((node, true))
      }
    }
  }
}

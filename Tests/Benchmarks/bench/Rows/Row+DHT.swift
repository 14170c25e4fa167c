import CompactEncoding
import Glibc
import HypercoreCrypto
import Transport

extension Row {
  /// Servers that are found by their keys, and the DHT node that knows them.
  static let dht = [
    Row(
      name: "dht-call", title: "rpc-call by key, from start to end of the process", unit: .milliseconds,
      aim: .figure(15), limit: "the same call by address"
    ) { workspace in
      let node = try DHTProgram(workspace)
      let server = try IdleNode(workspace, dht: node)
      func call(_ name: Substring) throws -> Sample {
        let arguments = ["--server", String(name), "--dht", node.address, "status"]
        return try starting(workspace.tools + "/rpc-call", arguments, budget: workspace.budget)
      }
      return Pair(ours: { try call(server.name.prefix { $0 != "@" }) }, limit: { try call(server.name) })
    },
    Row(
      name: "dht-server-memory", title: "memory of an idle node in a DHT", unit: .megabytes, aim: .figure(25),
      limit: "the same node without a DHT"
    ) { workspace in
      let nodes = [try IdleNode(workspace, dht: DHTProgram(workspace)), try IdleNode(workspace)]
      return Pair(ours: nodes[0].memory, limit: nodes[1].memory)
    },
    storing("dht-memory", "memory of a DHT node with 10,000 records", .megabytes, aim: 25) {
      try $0.residentMegabytes()
    },
    storing("dht-idle", "processor time of that node in 5 s", .milliseconds, aim: 5) { program in
      let before = try program.processorMilliseconds()
      sleep(5)
      return try program.processorMilliseconds() - before
    },
  ]

  private static func storing(
    _ name: String, _ title: String, _ unit: Unit, aim: Double,
    _ measure: @escaping @Sendable (Program) throws -> Double
  ) -> Row {
    Row(name: name, title: title, unit: unit, aim: .figure(aim), limit: "a DHT node without records") { workspace in
      let (full, empty) = (try DHTProgram(workspace), try DHTProgram(workspace))
      for _ in 0..<250 { try announce(40, at: full.address) }
      return Pair(
        ours: { .quantity(try measure(full.program.program)) }, limit: { .quantity(try measure(empty.program.program)) }
      )
    }
  }

  /// Announces new keys under as many topics. The endpoint is never closed, which would take them back.
  private static func announce(_ count: Int, at address: String) throws {
    let loop = TransportLoop()
    let endpoint = try DHTEndpoint(on: loop, nodes: [DatagramSocket.Address(address)].compactMap(\.self))
    let (rounds, feed) = AsyncStream.makeStream(of: Result<Int, DHTFailure>.self)
    loop.execute {
      for pair in (0..<count).map({ _ in KeyPair.random() }) {
        endpoint.join(pair.publicKey, as: pair, onPeer: { _ in }, onRound: { feed.yield($0) })
      }
    }
    try blocking {
      for await round in rounds.prefix(count) { _ = try round.get() }
      await loop.shutdown()
    }
  }
}

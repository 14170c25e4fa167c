import DatabaseNode
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import TestSupport
import Testing
import Transport

@Suite struct FailoverTests {
  private typealias Item = DatabaseNodeTests.Item

  private let folder = TemporaryDirectory()
  private let writer = KeyPair.random()

  private func start(_ index: Int, join: String? = nil, peers: [PeerAddress] = []) async throws -> DatabaseNode {
    let path = "\(folder.path)/\(index)"
    var configuration = DatabaseNode.Configuration(directory: path, schema: DatabaseNodeTests.schema(), join: join)
    (configuration.listen, configuration.writers) = (
      [.unix(path: path + ".sock"), .tcp(host: "127.0.0.1", port: 0)], [writer.publicKey]
    )
    configuration.peers = peers
    configuration.operations["move@1"] = OperationHandler { (_: DatabaseNodeTests.Move, _) in [] }
    return try await DatabaseNode.start(configuration)
  }

  @Test func writesFreshReadsAndChangesSurviveRollingRestarts() async throws {
    var nodes = [try await start(0)]
    nodes.append(try await start(1, join: nodes[0].invite()))
    let addresses = nodes.map { $0.addresses[0] }
    let client = try await RegistryClient.connect(toAnyOf: addresses, keyPair: writer, timeoutMilliseconds: 120_000)
    let items = try await client.collection("item", of: Item.self)
    var changes = try await items.changes().makeAsyncIterator()
    let load = Task {
      defer { client.close() }
      for id in UInt(0)... {
        try await items.put(Item(id: id, owner: "ann"), wait: .signed)
        #expect(try await items.reading(.fresh).get(["id": id]) != nil)
      }
    }
    var next: UInt = 0
    for index in [0, 1, 0, 1] {
      await nodes[index].stop()
      nodes[index] = try await start(index, peers: [addresses[1 - index]])
      let goal = UInt(try await items.list().count()) + 3
      while next < goal, case .put(let item)? = try await changes.next()?.kind {
        // A put whose answer was lost may appear twice, but none is skipped.
        #expect(item.id <= next)
        next = max(next, item.id + 1)
      }
    }
    load.cancel()
    await #expect(throws: CancellationError.self) { try await load.value }
    await #expect(throws: RPCError.closed) { try await client.status() }
    for node in nodes { await node.stop() }
    await #expect(throws: TransportError.self) { try await RegistryClient.connect(toAnyOf: addresses) }
  }
}

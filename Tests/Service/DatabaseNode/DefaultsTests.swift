import DatabaseNode
import HypercoreCrypto
import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import TestSupport
import Testing
import Transport

/// What a program gets that passes no option, in a cluster of two nodes.
@Suite struct DefaultsTests {
  private typealias Item = DatabaseNodeTests.Item

  private let folder = TemporaryDirectory()
  private let writer = KeyPair.random()

  private func start(_ index: Int, join: String? = nil, peers: [PeerAddress] = []) async throws -> DatabaseNode {
    let path = "\(folder.path)/\(index)"
    var configuration = DatabaseNode.Configuration(directory: path, schema: DatabaseNodeTests.schema(), join: join)
    configuration.listen = [.unix(path: path + ".sock"), .tcp(host: "127.0.0.1", port: 0)]
    (configuration.writers, configuration.peers) = ([writer.publicKey], peers)
    configuration.operations["move@1"] = OperationHandler { (_: DatabaseNodeTests.Move, _) in [] }
    return try await DatabaseNode.start(configuration)
  }

  private func startBoth() async throws -> (DatabaseNode, DatabaseNode) {
    let first = try await start(0)
    let second = try await start(1, join: first.invite())
    while try await first.members().count(where: \.isIndexer) < 2 { try await Task.sleep(for: .milliseconds(20)) }
    try await first.collection("item", of: Item.self).put(Item(id: 1, owner: "ann"), wait: .signed)
    return (first, second)
  }

  @Test func ofTwoRacingConditionalWritesOneSucceedsAndBothNodesShowIt() async throws {
    let (first, second) = try await startBoth()
    let sides = [try await first.collection("item", of: Item.self), try await second.collection("item", of: Item.self)]
    for id in UInt(2)...9 {
      let winners = try await withThrowingTaskGroup(of: [String].self) { group in
        for (index, items) in sides.enumerated() {
          group.addTask {
            do { try await items.put(Item(id: id, owner: "\(index)"), if: .absent) } catch let error as RPCError
              where error.kind == .conditionFailed
            { return [] }
            return ["\(index)"]
          }
        }
        return try await group.reduce([], +)
      }
      for items in sides { #expect(try await [items.get(["id": id])?.owner] == winners) }
    }
    for node in [first, second] { await node.stop() }
  }

  @Test(arguments: ["in the process", "one server", "several servers"])
  func aLoneNodeAcceptsWritesAndMarksReads(door: String) async throws {
    var (first, second) = try await startBoth()
    let addresses = [second.addresses[0], first.addresses[0]]
    let client =
      door == "one server"
      ? try await RegistryClient.connect(to: addresses[1], keyPair: writer)
      : try await RegistryClient.connect(toAnyOf: addresses, keyPair: writer)
    defer { client.close() }
    let database: any DatabaseAccess = door == "in the process" ? first : client
    let items = try await database.collection("item", of: Item.self)
    await second.stop()

    let new = Item(id: 2, owner: "bob")
    let put = try #require(await #expect(throws: AcceptedWrite.self) { try await items.put(new) })
    let doomed = try #require(await #expect(throws: AcceptedWrite.self) { try await items.put(new, if: .absent) })
    #expect(!put.expectsRefusal && doomed.expectsRefusal)
    try await items.put(Item(id: 3, owner: "eve"), wait: .stored)

    let found = await #expect(throws: UnconfirmedRead.self) { try await items.get(["id": 2]) }
    #expect(found?.answer as? Item == new)
    let missing = await #expect(throws: UnconfirmedRead.self) { try await items.get(["id": 9]) }
    #expect(missing?.answer as? Item == nil)
    #expect(await #expect(throws: UnconfirmedRead.self) { try await items.list().count() }?.answer as? Int == 3)
    let list = await #expect(throws: UnconfirmedRead.self) { for try await _ in items.list() {} }
    #expect(try await (list?.answer as? Records<Item>.List)?.reduce([]) { $0 + [$1.id] } == [1, 2, 3])
    #expect(try await items.reading(.local).get(["id": 2]) == new)

    second = try await start(1, peers: [addresses[1]])
    try await second.waitUntilSigned(put.ticket)
    let refusal = await #expect(throws: RPCError.self) { try await second.waitUntilSigned(doomed.ticket) }
    #expect(refusal?.kind == .conditionFailed)
    #expect(try await items.get(["id": 2]) == new)
    for node in [first, second] { await node.stop() }
  }
}

import DatabaseNode
import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import TestSupport
import Testing
import Transport

/// What 0ee1793e has added to typed records and to clients.
@Suite struct Released0ee1793eTests {
  struct Game: Codable, Equatable { var id: String, round: UInt = 1, scores = ["ann": 1] }
  struct Stock: Codable, Equatable { var item: String, count: UInt }

  private let release = Release(name: "0ee1793e")

  private func withStoredGames(_ body: (Records<Game>) async throws -> Void) async throws {
    let folder = TemporaryDirectory()
    let script = #"cp -R "$0" store && chmod -R go= store && "$1" adopt --store store"#
    let arguments = ["-c", script, release.path("team"), try Command.tool("registry-admin")]
    try #require(try Command("/bin/sh", arguments, folder: folder.path).run().status == 0)
    let node = try await DatabaseNode.start(.init(directory: folder.file("store")))
    try await body(node.collection("game", of: Game.self))
    await node.stop()
    withExtendedLifetime(folder) {}
  }

  @Test func writesMergeAndReturnTheirRecords() async throws {
    try await withStoredGames { games in
      #expect(try await games.put(Game(id: "chess"), returning: Game.self) == Game(id: "chess"))
      #expect(try await games.patch(["id": "go"], add: ["round": 1], returning: Game.self).round == 3)
      try await games.merge(["id": "go"], ["scores": ["ann": .null]], wait: .signed)
      let merged = try await games.merge(["id": "go"], ["scores": ["di": 4]], returning: Game.self)
      #expect(merged.scores == ["cy": 3, "di": 4])
      let error = await #expect(throws: RPCError.self) {
        try await games.merge(["id": "go"], ["scores": ["di": 5]], if: [.ne("round", 3)], wait: .signed)
      }
      #expect(error?.kind == .conditionFailed)
    }
  }

  @Test func listsAndChangesShareASavedPosition() async throws {
    let position = try release.lines("game.position")[0]
    try await withStoredGames { games in
      try await games.put(Game(id: "chess"), wait: .signed)
      var found: [Game] = []
      for try await game in games.list().at(position) { found.append(game) }
      for try await change in try await games.changes(after: position).keys(startingWith: "ch") {
        if case .put(let game) = change.kind, !change.isUnchanged { found.append(game) }
        break
      }
      #expect(found == [Game(id: "go", scores: ["ann": 1, "ben": 2]), Game(id: "chess")])
    }
  }

  @Test func clientSkipsAMissingNodeAndReconnects() async throws {
    let folder = TemporaryDirectory()
    var configuration = try DatabaseNode.Configuration(
      directory: folder.file("store"), schema: release.text("shop.json"))
    configuration.listen = [try #require(TransportAddress("unix:\(folder.file("socket"))"))]
    let first = try await DatabaseNode.start(configuration)
    let missing = try #require(PeerAddress("\(first.addresses[0]).missing"))
    let client = try await RegistryClient.connect(toAnyOf: [missing] + first.addresses, timeoutMilliseconds: 120_000)
    let stock = try await client.collection("stock", of: Stock.self)
    try await first.collection("stock", of: Stock.self).put(Stock(item: "tea", count: 1), wait: .signed)
    await first.stop()

    let second = try await DatabaseNode.start(configuration)
    #expect(try await stock.get(["item": "tea"])?.count == 1)
    client.close()
    await second.stop()
    withExtendedLifetime(folder) {}
  }
}

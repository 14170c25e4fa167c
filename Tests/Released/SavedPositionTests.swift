import DatabaseNode
import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import TestSupport
import Testing

/// A Swift program opens a store of a release, and goes on from the positions that a reader saved under that release.
@Suite struct SavedPositionTests {
  struct Run: Codable, Equatable { var id: Int, steps: UInt?, loss: Double? }
  struct Score: Codable { var model: String, test: String, value: Double }
  struct Game: Codable, Equatable { var id: String, round: UInt = 1, scores = ["ann": 1] }

  /// Copies a store of a release into `folder`, so that a node may write to the copy. Returns the path of the copy.
  private func adopt(_ store: String, of release: Release, into folder: TemporaryDirectory) throws -> String {
    let script = #"cp -R "$0" store && chmod -R go= store && "$1" adopt --store store"#
    let arguments = ["-c", script, release.path(store), try Command.tool("registry-admin")]
    try #require(try Command("/bin/sh", arguments, folder: folder.path).run().status == 0)
    return folder.file("store")
  }

  @Test func changesGoOnFromSavedPositions() async throws {
    let release = Release(name: "93b84b70")
    let folder = TemporaryDirectory()
    var configuration = DatabaseNode.Configuration(directory: try adopt("hub", of: release, into: folder))
    configuration.operations["best@1"] = OperationHandler(replying: { (score: Score, _) in
      (changes: [.put(score, in: "score")], reply: score.value)
    })
    let node = try await DatabaseNode.start(configuration)
    let runs = try await node.collection("run", of: Run.self)

    func changes(_ count: Int, after file: String) async throws -> [String] {
      var found: [String] = []
      for try await change in try await runs.changes(after: release.lines(file)[0]) {
        if case .put(let run) = change.kind { found.append("put \(run.id)") }
        if case .delete = change.kind { found.append("delete") }
        if case .reset = change.kind { found.append("reset") }
        if found.count == count { break }
      }
      return found
    }
    #expect(try await changes(2, after: "kept.position") == ["put 2", "delete"])
    #expect(try await changes(1, after: "compacted.position") == ["reset"])
    #expect(try await runs.get(["id": -1]) == Run(id: -1, steps: 0, loss: 0.25))

    let score = Score(model: "lab/small", test: "sums", value: 0.75)
    #expect(try await node.perform("keep-best", score, returning: Double.self) == 0.75)
    await node.stop()
    withExtendedLifetime(folder) {}
  }

  @Test func listsAndChangesShareASavedPosition() async throws {
    let release = Release(name: "0ee1793e")
    let folder = TemporaryDirectory()
    let node = try await DatabaseNode.start(.init(directory: adopt("team", of: release, into: folder)))
    let games = try await node.collection("game", of: Game.self)
    let position = try release.lines("game.position")[0]

    try await games.put(Game(id: "chess"), wait: .signed)
    var found: [Game] = []
    for try await game in games.list().at(position) { found.append(game) }
    for try await change in try await games.changes(after: position).keys(startingWith: "ch") {
      if case .put(let game) = change.kind, !change.isUnchanged { found.append(game) }
      break
    }
    #expect(found == [Game(id: "go", scores: ["ann": 1, "ben": 2]), Game(id: "chess")])

    // The release merged into this record after the position. Later writes build on the merged record.
    #expect(try await games.patch(["id": "go"], add: ["round": 1], returning: Game.self).round == 3)
    try await games.merge(["id": "go"], ["scores": ["ann": .null]], wait: .signed)
    let merged = try await games.merge(["id": "go"], ["scores": ["di": 4]], returning: Game.self)
    #expect(merged.scores == ["cy": 3, "di": 4])
    await node.stop()
    withExtendedLifetime(folder) {}
  }
}

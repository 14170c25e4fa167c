import DatabaseNode
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import TestSupport
import Testing

/// What 93b84b70 offers to members of a database, beyond what the programs of its page use.
@Suite struct Released93b84b70Tests {
  struct Stock: Codable, Equatable { var item: String, count: UInt }
  struct Run: Codable, Equatable { var id: Int, steps: UInt?, loss: Double? }
  struct Score: Codable { var model: String, test: String, value: Double }

  private let release = Release(name: "93b84b70")

  @Test func errorsPrintTheirCause() {
    let refusal = RPCError.requestFailed(.init("it exists", code: "CONDITION_FAILED"))
    #expect(refusal.description == "CONDITION_FAILED: it exists")
    #expect(refusal.kind == .conditionFailed)
    #expect(RPCError.requestFailed(.init("it broke")).description == "REQUEST_ERROR: it broke")
    #expect(RPCError(.channelClosed, "gone").description == "CHANNEL_CLOSED: gone")
    #expect(RPCError(nil, "gone").description == "gone")
    #expect(RPCError.closed.kind == .unavailable)
    // The text of earlier releases, as docs/upgrade.md gets it.
    #expect(refusal.code.map { "\($0.rawValue): \(refusal.message)" } == "REQUEST_ERROR: Request failed")
  }

  @Test func recordsArePatchedAndQueried() async throws {
    let folder = TemporaryDirectory()
    let node = try await DatabaseNode.start(.init(directory: folder.file("store"), schema: release.text("shop.json")))
    let stock = try await node.collection("stock", of: Stock.self)
    for item in ["oil", "rice", "tea"] { try await stock.put(Stock(item: item, count: 1), wait: .signed) }

    try await stock.patch(["item": "oil"], add: ["count": 8], if: [.gte("count", 1)], wait: .signed)
    #expect(try await stock.update(["item": "tea"]) { $0.count += 2 } == Stock(item: "tea", count: 3))
    let error = await #expect(throws: RPCError.self) {
      try await stock.patch(["item": "rice"], set: ["count": 7], if: [.ne("count", 1)], wait: .signed)
    }
    #expect(error?.kind == .conditionFailed)

    var found: [String] = []
    for try await record in stock.list().where(.gt("count", 1)).sorted(by: "count") { found.append(record.item) }
    #expect(found == ["tea", "oil"])
    #expect(try await stock.list().count() == 3)
    #expect(try await stock.list().search("rice").count() == 1)

    #expect(try await node.members().map(\.isIndexer) == [true])
    #expect(try await node.health().isReady)
    await node.stop()
    withExtendedLifetime(folder) {}
  }

  @Test func changesGoOnFromSavedPositions() async throws {
    let folder = TemporaryDirectory()
    let script = #"cp -R "$0" store && chmod -R go= store && "$1" adopt --store store"#
    let arguments = ["-c", script, release.path("hub"), try Command.tool("registry-admin")]
    try #require(try Command("/bin/sh", arguments, folder: folder.path).run().status == 0)
    var configuration = DatabaseNode.Configuration(directory: folder.file("store"))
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
}

import DatabaseNode
import ProtomuxRPC
import RegistryCalls
import TestSupport
import Testing

/// What 6f2da5c6 offers to members of a database, beyond what the programs of its page use.
@Suite struct Released6f2da5c6Tests {
  struct Stock: Codable, Equatable { var item: String, count: UInt }
  struct Counter: Codable { var name: String, value: Int }
  struct Step: Codable { var name: String, by: Int }

  private let release = Release(name: "6f2da5c6")

  @Test func recordsAreWrittenWithConditionsAndIds() async throws {
    let folder = TemporaryDirectory()
    let node = try await DatabaseNode.start(.init(directory: folder.file("store"), schema: release.text("shop.json")))
    let stock = try await node.collection("stock", of: Stock.self)
    let (first, second) = (Stock(item: "tea", count: 1), Stock(item: "tea", count: 2))

    try await stock.once("first").put(first, wait: .signed)
    try await stock.put(second, if: .unchanged(first), wait: .signed)
    try await stock.once("first").put(first, wait: .signed)
    #expect(try await stock.reading(.fresh).get(["item": "tea"]) == second)
    let error = await #expect(throws: RPCError.self) { try await stock.put(first, if: .absent, wait: .signed) }
    #expect(error?.cause?.code == "CONDITION_FAILED")

    let rice = Stock(item: "rice", count: 3)
    try await node.write([.put(rice, in: "stock"), .delete(["item": "tea"], in: "stock")], wait: .signed)
    var all: [Stock] = []
    for try await record in stock.reading(.signed).list() { all.append(record) }
    #expect(all == [rice])
    try await stock.delete(["item": "rice"], wait: .signed)
    #expect(try await stock.get(["item": "rice"]) == nil)
    await node.stop()
    withExtendedLifetime(folder) {}
  }

  @Test func closuresApplyAndRefuseOperations() async throws {
    let folder = TemporaryDirectory()
    var configuration = DatabaseNode.Configuration(
      directory: folder.file("store"), schema: try release.text("tally.json"))
    configuration.operations["counter@1"] = OperationHandler { (step: Step, records) in
      let value = (try records.get(["name": step.name], in: "counter", as: Counter.self)?.value ?? 0) + step.by
      guard value >= 0 else { throw OperationRefusal("below zero") }
      return [.put(Counter(name: step.name, value: value), in: "counter")]
    }
    let node = try await DatabaseNode.start(configuration)
    for _ in 1...2 { try await node.once("monday").perform("increment", Step(name: "days", by: 1), wait: .signed) }
    let error = await #expect(throws: RPCError.self) {
      try await node.perform("increment", Step(name: "days", by: -2), wait: .signed)
    }
    #expect(error?.cause?.code == "REFUSED")
    #expect(try await node.collection("counter", of: Counter.self).get(["name": "days"])?.value == 1)
    await node.stop()
    withExtendedLifetime(folder) {}
  }
}

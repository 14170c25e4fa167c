import Autobase
import ByteCoding
import Conflicts
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// Repairs after random partitions. Each sum adds another power of 4, so a digit of the total tells how often that sum was counted.
@Suite struct ConflictRepairTests {
  private static let schema = """
    {"namespace": "test",
     "types": [{"name": "row", "fields": [
       {"name": "id", "type": "uint", "required": true}, {"name": "total", "type": "uint"}, {"name": "label", "type": "uint"}]}],
     "collections": [{"name": "row", "schema": "@test/row", "key": ["id"]}]}
    """

  private final class Sites {
    static let ids: ClosedRange<Int64> = 1...3
    /// The digits for sums. Above them, each value that is put or set has a number of its own.
    static let digitCount: Int64 = 21

    let cluster: MemoryCluster
    private let seed: UInt64
    private var random: SeededGenerator
    private var usedDigits: [Int64: Int64] = [:]
    private var lastNumber: Int64 = 0

    init(seed: UInt64) throws {
      let rows = try Definition(Description(JSON(parsing: schema), name: "test.json"), after: nil)
      cluster = try MemoryCluster(seed: seed, of: rows, count: 3)
      random = SeededGenerator(seed: seed)
      self.seed = seed
      for id in Self.ids { cluster.call(at: 0, "put-row", ["id": .integer(id)]) }
      try cluster.settle()
      cluster.latencyMilliseconds = 5
    }

    func below(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }

    private func number() -> Int64 {
      lastNumber += 1
      return lastNumber
    }

    /// A patch that adds a new sum, or else sets a new label.
    func patch(_ id: Int64, isSum: Bool) -> JSON {
      let digit = usedDigits[id] ?? 0
      guard isSum, digit < Self.digitCount else { return ["id": .integer(id), "label": .integer(number())] }
      usedDigits[id] = digit + 1
      return ["id": .integer(id), "total": ["add": .integer(1 << (2 * digit))]]
    }

    func randomWrite() -> (String, JSON) {
      let id = Int64(1 + below(Self.ids.count))
      let total = JSON.integer(number() << (2 * Self.digitCount))
      return switch below(12) {
      case 0: ("delete-row", ["id": .integer(id)])
      case 1, 2: ("put-row", ["id": .integer(id), "total": total, "label": .integer(number())])
      case 3, 4, 5: ("patch-row", ["id": .integer(id), "total": total])
      case let choice: ("patch-row", patch(id, isSum: choice > 7))
      }
    }

    /// A write with so few different values that they often coincide.
    func narrowWrite() -> (String, JSON) {
      let id = JSON.integer(Int64(1 + below(2)))
      let total = JSON.integer(Int64(below(3)))
      let label = JSON.integer(Int64(below(2)))
      let sum: JSON = ["add": .integer(below(2) == 0 ? 1 : -1)]
      return switch below(16) {
      case 0: ("delete-row", ["id": id])
      case 1...4: ("put-row", ["id": id, "total": total, "label": label])
      case 5...7: ("patch-row", ["id": id, "total": total])
      case 8: ("patch-row", ["id": id, "label": label])
      case 9: ("patch-row", ["id": id, "total": sum, "label": label])
      default: ("patch-row", ["id": id, "total": sum])
      }
    }

    func meet() throws {
      try cluster.split()
      cluster.connectAll()
      try cluster.run(5_000)
      try cluster.settle()
    }

    func order(at number: Int) throws -> StoredSignedOrder {
      let node = cluster.members[number].node
      return try StoredSignedOrder(node.store, .init(node.base))
    }

    func conflicts(at number: Int) throws -> [JSON] {
      let list = try ConflictIndex().list(in: order(at: number), ConflictSelection(), limit: 1_000) { "\($0)" }
      try #require(list["gaps"] == [])
      return try #require(list["conflicts"]?.array)
    }

    func advice(at number: Int) throws -> (requests: [JSON], left: [JSON]) {
      let answer = try ConflictIndex().requests(
        in: order(at: number), ConflictSelection(), ConflictChoice(), limit: 1_000)
      return (try #require(answer["requests"]?.array), try #require(answer["left"]?.array))
    }

    @discardableResult
    func send(_ requests: [JSON], at number: Int) -> [JSON] { cluster.call(at: number, requests.map { ("write", $0) }) }

    func row(_ id: JSON?) -> JSON { cluster.call(at: 0, "get-row", ["id": id ?? .null]) }

    /// How often the sum of a patch is in its record; nil for another write.
    func count(of patch: JSON?) -> Int64? {
      patch?["total"]?["add"]?.integer.map { (row(patch?["id"])["total"]?.integer ?? 0) / $0 % 4 }
    }

    func expectNoSumTwice() {
      for id in Self.ids {
        let total = row(.integer(id))["total"]?.integer ?? 0
        #expect(
          (0..<Self.digitCount).allSatisfy { total >> (2 * $0) % 4 <= 1 }, "seed \(seed): \(String(total, radix: 4))")
      }
    }
  }

  @Test func repairsCountEachSumOnceAndSpareLaterWork() throws {
    var repairedCount = 0
    // With seed 41, a repair and a later sum are both lost to a deletion.
    for seed: UInt64 in [1, 2, 3, 4, 5, 9, 10, 41] {
      repairedCount += try partitionAndRepair(seed: seed)
    }
    #expect(repairedCount > 20)
  }

  @Test func aSecondRunBringsNothingBackAndLaterWorkStays() throws {
    var repairedCount = 0
    // With seed 48, a repaired sum makes a record equal to one that was deleted before.
    for seed: UInt64 in [6, 7, 8, 12, 13, 14, 48] { repairedCount += try repairTwice(seed: seed) }
    #expect(repairedCount > 20)
  }

  /// - Returns: how many conflicts were repaired.
  private func repairTwice(seed: UInt64) throws -> Int {
    let sites = try Sites(seed: seed)
    let cluster = sites.cluster
    func conflict(of request: JSON) -> JSON { request["changes"]?[0]?["repairs"] ?? .null }
    for round in 0..<4 {
      try cluster.split()
      // In the other rounds, each site is alone, so a winner can lose in turn.
      if round % 2 == 0 { cluster.connect(round % 3, (round + 1) % 3) }
      for _ in 0..<12 {
        cluster.call(at: sites.below(3), [sites.narrowWrite()])
        try cluster.run(UInt64(sites.below(30)))
      }
      try sites.meet()

      // The labels that later work has changed, also away and back.
      var laterLabels: [JSON: JSON] = [:]
      for _ in 0..<sites.below(5) {
        let (method, request) = sites.narrowWrite()
        let id = request["id"] ?? .null
        let before = sites.row(id)["label"]
        cluster.call(at: 0, [(method, request)])
        try cluster.settle()
        let after = sites.row(id)["label"]
        if before != after { laterLabels[id] = after ?? .null }
      }

      let requests = try sites.advice(at: round % 3).requests
      let answers = sites.send(requests, at: round % 3)
      try cluster.settle()
      for (id, label) in laterLabels { #expect((sites.row(id)["label"] ?? .null) == label, "seed \(seed)") }

      // Only a refused write that its own condition has refused again gets another request.
      let all = try sites.conflicts(at: 0)
      let refusedIDs = Set(all.filter { $0["kind"] == "refused" }.map { $0["id"] ?? .null })
      let failedIDs = Set(zip(requests, answers).filter { $1.string != nil }.map { conflict(of: $0.0) })
      #expect(failedIDs.isSubset(of: refusedIDs), "seed \(seed)")
      for number in 0..<3 {
        let requestedIDs = Set(try sites.advice(at: number).requests.map { conflict(of: $0) })
        #expect(requestedIDs.isSubset(of: failedIDs), "seed \(seed), round \(round)")
      }
    }
    return try sites.conflicts(at: 0).count { $0["state"] == "repaired" }
  }

  /// - Returns: how many conflicts were repaired.
  private func partitionAndRepair(seed: UInt64) throws -> Int {
    let sites = try Sites(seed: seed)
    let cluster = sites.cluster
    var printed: [JSON] = []
    var repairedIDs: Set<JSON> = []
    for round in 0..<4 {
      try cluster.split()
      cluster.connect(round % 3, (round + 1) % 3)
      // Both sides send all requests that were ever printed, so some repairs are lost in turn.
      for number in 0..<3 { sites.send(printed, at: number) }
      for _ in 0..<12 {
        cluster.call(at: sites.below(3), [sites.randomWrite()])
        try cluster.run(UInt64(sites.below(30)))
      }
      try sites.meet()
      sites.expectNoSumTwice()
      printed += try sites.advice(at: sites.below(3)).requests
      guard round != 1 else { continue }
      repairedIDs = try Set(sites.conflicts(at: 0).filter { $0["state"] == "repaired" }.compactMap { $0["id"] })

      var later: [(patch: JSON, ticket: Ticket)] = []
      func work() {
        let patch = sites.patch(Int64(1 + sites.below(3)), isSum: sites.below(2) == 0)
        if let ticket = try? Ticket(cluster.call(at: 2, "patch-row", patch)) { later.append((patch, ticket)) }
      }
      for number in 0..<2 {
        work()
        try cluster.run(UInt64(sites.below(200)))
        let requests = try sites.advice(at: number).requests
        work()
        sites.send(requests, at: number)
        sites.send(requests, at: 1 - number)
      }
      try cluster.settle()
      sites.expectNoSumTwice()

      let held = try later.filter { try cluster.members[0].node.records.refusal(of: $0.ticket) == nil }.map(\.patch)
      for patch in held where patch["total"] != .none { #expect(sites.count(of: patch) == 1, "seed \(seed): \(patch)") }
      for (id, patches) in Dictionary(grouping: held.filter { $0["label"] != .none }, by: { $0["id"] }) {
        #expect(sites.row(id)["label"] == patches.last?["label"], "seed \(seed)")
      }
      for conflict in try sites.conflicts(at: 0)
      where conflict["state"] == "repaired" && conflict["kind"] == "replaced" {
        guard let id = conflict["id"], !repairedIDs.contains(id), !sites.row(conflict["key"]?["id"]).isNull else {
          continue
        }
        #expect(sites.count(of: conflict["lost"]?["operation"]?["request"]) ?? 1 == 1, "seed \(seed): \(conflict)")
      }
    }

    // Without further writes, each request holds, unless its own condition keeps refusing it.
    for _ in 0..<2 {
      sites.send(try sites.advice(at: 0).requests, at: 0)
      try cluster.settle()
    }
    sites.expectNoSumTwice()
    let (requests, left) = try sites.advice(at: 1)
    let all = try sites.conflicts(at: 0)
    let refusedIDs = Set(all.filter { $0["kind"] == "refused" }.map { $0["id"] })
    let requestedIDs = requests.map { $0["changes"]?[0]?["repairs"] }
    #expect(sites.send(requests, at: 1).allSatisfy { $0 == "CONDITION_FAILED" })
    #expect(requestedIDs.allSatisfy(refusedIDs.contains))
    #expect(Set(all.filter { $0["state"] == "open" }.map { $0["id"] }) == Set(requestedIDs + left.map { $0["id"] }))
    #expect(Set(all.map { $0["id"] }).count == all.count)
    for number in 1..<3 { #expect(try sites.conflicts(at: number) == all) }

    // An index that has counted the open conflicts notices their dismissal, also after a restart.
    var index = ConflictIndex()
    let before = try sites.order(at: 0)
    _ = try index.advance(index.finder(in: before), in: before, limit: .max)
    let dismissals = all.compactMap { $0["dismissal"] }
    #expect(index.counts.open == dismissals.count)
    sites.send(dismissals.dropFirst().map(\.self), at: 2)
    try cluster.settle()
    index = try ConflictIndex(decoding: index.encoded())
    let reviewed = try sites.order(at: 0)
    try index.review(index.finder(in: reviewed), in: reviewed)
    #expect(index.counts.open == min(1, dismissals.count))
    return all.count { $0["state"] == "repaired" }
  }
}

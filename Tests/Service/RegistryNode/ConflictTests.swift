import Autobase
import ByteCoding
import Conflicts
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

@Suite struct ConflictTests {
  private static let schema = """
    {"namespace": "test",
     "types": [{"name": "row", "fields": [
       {"name": "id", "type": "uint", "required": true}, {"name": "x", "type": "uint"}, {"name": "y", "type": "uint"},
       {"name": "more", "type": "json"}]}],
     "collections": [{"name": "row", "schema": "@test/row", "key": ["id"]}]}
    """

  private func cluster(seed: UInt64, of definition: Definition? = nil) throws -> MemoryCluster {
    let rows = try Definition(Description(JSON(parsing: Self.schema), name: "test.json"), after: nil)
    return try MemoryCluster(seed: seed, of: definition ?? rows, count: 3)
  }

  private func order(at member: MemoryCluster.Member) throws -> StoredSignedOrder {
    try StoredSignedOrder(member.node.store, .init(member.node.base))
  }

  /// Nil while the list has a gap.
  private func list(at member: MemoryCluster.Member, since: ConflictPosition? = nil) throws -> [JSON]? {
    let finder = try ConflictFinder(order(at: member), since: since)
    var all: [JSON] = []
    while let finding = try finder.next() {
      guard finding.gap == nil else { return nil }
      for mark in finding.marks where since.map({ mark.position > $0 }) != false {
        all.append(try #require(try finder.conflict(at: mark)).json(key: \.description, name: Model.name))
      }
    }
    return finder.remainingGap == nil ? all : nil
  }

  private func join(_ cluster: MemoryCluster) throws {
    try cluster.split()
    cluster.connectAll()
    try cluster.run(5_000)
    try #require(
      try cluster.run {
        try cluster.members.allSatisfy { try $0.node.base.status().wait == .nothing && list(at: $0) != nil }
      })
    try cluster.settle()
  }

  /// Applies the linearizer's order to plain rows, and compares all pairs of writes, cell by cell.
  private struct Model {
    struct Write {
      let entry: Checkout
      let id: Int64
      let (assigned, changed): (Set<String>, Set<String>)
      let isBlind: Bool
    }

    static let cells: Set = ["id", "x", "y"]
    var lines: [String] = []
    private var rows: [Int64: [String: Int64]] = [:]
    private var writes: [Write] = []
    private var ancestors: [Checkout: Set<Checkout>] = [:]

    static func name(_ entry: Checkout) -> String { "\(entry.key.description.prefix(6)):\(entry.length)" }

    init(_ node: RegistryNode) throws {
      for entry in try node.base.orderHistory().entries {
        ancestors[entry.node] = entry.heads.reduce([entry.node]) { $0.union(ancestors[$1] ?? []) }
        let logged = LoggedWrite.all(in: [(entry.node, entry.value)], try node.definition())
        apply(try (logged.first?.changes ?? []).map { try $0.json() }, entry.node)
      }
      for (end, winner) in writes.enumerated() where winner.isBlind {
        func wasSeen(_ write: Write) -> Bool { ancestors[winner.entry]?.contains(write.entry) == true }
        func effect(_ write: Write) -> Set<String> {
          !write.changed.isEmpty && write.assigned == Self.cells && winner.assigned == Self.cells
            ? Self.cells : write.changed
        }
        for (start, loser) in writes[..<end].enumerated() where loser.id == winner.id && !wasSeen(loser) {
          let between = writes[start + 1..<end].filter { $0.id == winner.id }
          let taken = between.flatMap { wasSeen($0) ? $0.assigned : effect($0).intersection($0.assigned) }
          if !effect(loser).subtracting(taken).isDisjoint(with: winner.changed.intersection(winner.assigned)) {
            lines.append("\(Self.name(loser.entry)) \(Self.name(winner.entry)) \(winner.id)")
          }
        }
      }
    }

    private mutating func apply(_ changes: [JSON], _ entry: Checkout) {
      var (next, made) = (rows, [Write]())
      for change in changes {
        let given = change["record"] ?? change["key"] ?? .null
        let id = given["id"]?.integer ?? 0
        var (old, assigned) = (rows[id], Self.cells)
        if change["patch"] != nil {
          assigned = Set(["x", "y"].filter { given[$0]?.integer != nil })
          for cell in ["x", "y"] {
            next[id]?[cell] = given[cell]?.integer ?? (old?[cell] ?? 0) + (given[cell]?["add"]?.integer ?? 0)
          }
        } else {
          next[id] = change["put"].map { _ in ["id": id, "x": given["x"]?.integer ?? 0, "y": given["y"]?.integer ?? 0] }
        }
        if change[old == nil ? "patch" : "ifAbsent"] != nil || next[id]?.values.contains(where: { $0 < 0 }) == true {
          return lines.append(Self.name(entry))
        }
        let changed = Self.cells.filter { old?[$0] != next[id]?[$0] }
        made.append(
          Write(entry: entry, id: id, assigned: assigned, changed: changed, isBlind: change["ifAbsent"] == nil))
      }
      (rows, writes) = (next, writes + made)
    }
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>) func threeSitesListWhatAModelFinds(seed: UInt64) throws {
    let cluster = try cluster(seed: seed)
    var random = SeededGenerator(seed: seed)
    func number(_ range: ClosedRange<Int64>) -> JSON { .integer(.random(in: range, using: &random)) }
    func change(_ id: JSON) -> JSON {
      let (cell, row): (String, JSON) = (
        Bool.random(using: &random) ? "x" : "y", ["id": id, "x": number(0...2), "y": number(0...1)]
      )
      return switch random.next() % 8 {
      case 0: ["delete": "row", "key": ["id": id]]
      case 1: ["put": "row", "record": row, "ifAbsent": true]
      case 2, 3: ["patch": "row", "record": ["id": id, cell: number(1...3)]]
      case 4, 5: ["patch": "row", "record": ["id": id, cell: ["add": number(-1...2)]]]
      default: ["put": "row", "record": row]
      }
    }
    cluster.latencyMilliseconds = 5
    for _ in 0..<6 {
      try cluster.split()
      for (first, second) in [(0, 1), (0, 2), (1, 2)] where random.next() % 3 == 0 { cluster.connect(first, second) }
      for _ in 0..<10 {
        let calls = (0...random.next() % 2).map { _ -> (String, JSON) in
          ("write", ["changes": .array([change(number(1...2))] + (random.next() % 3 == 0 ? [change(3)] : []))])
        }
        cluster.call(at: Int(random.next() % 3), calls)
        try cluster.run(random.next() % 30)
      }
    }
    try join(cluster)
    let all = try #require(try list(at: cluster.members[0]))
    let lines = all.map { conflict in
      let winner = conflict["winner"].map { " \($0["entry"]?.string ?? "") \(conflict["key"]?["id"] ?? .null)" }
      return (conflict["lost"]?["entry"]?.string ?? "") + (winner ?? "")
    }
    #expect(try lines.sorted() == Model(cluster.members[0].node).lines.sorted())
    #expect(lines.count > 3)
    for member in cluster.members.dropFirst() { #expect(try list(at: member) == all) }

    let middle = all[all.count / 2]["position"]
    let since = try #require(ConflictPosition(middle?.string ?? ""))
    #expect(
      try list(at: cluster.members[1], since: since) == all.reversed().prefix { $0["position"] != middle }.reversed())

    // A node may be restarted after any step.
    var (index, order) = (ConflictIndex(), try order(at: cluster.members[2]))
    while try index.advance(index.finder(in: order), in: order, limit: 7) {
      index = try ConflictIndex(decoding: index.encoded())
    }
    let listed = try index.list(in: order, ConflictSelection(), limit: 1_000, name: Model.name)["conflicts"]?.array
    #expect(listed?.reversed().map { $0["lost"]?["entry"] } == all.map { $0["lost"]?["entry"] })
  }

  /// The kinds of conflicts after two sites have signed the first request, while the third has stored the second.
  private func kinds(_ cluster: MemoryCluster, _ first: (String, JSON), _ second: (String, JSON)) throws -> [String] {
    try cluster.settle()
    let known = try #require(try list(at: cluster.members[0])).count
    try cluster.isolate(2)
    for (number, call) in [(0, first), (2, second)] {
      #expect(cluster.call(at: number, [call])[0].string ?? "ok" == "ok")
    }
    try cluster.run(30_000)
    try join(cluster)
    return try #require(try list(at: cluster.members[0])).dropFirst(known).compactMap { $0["kind"]?.string }
  }

  /// The watcher keeps its finder while the order grows, and with it the knowledge that the view had no refusals.
  @Test func aRefusalAfterPlainPutsIsFound() throws {
    let cluster = try cluster(seed: 14)
    let order = try order(at: cluster.members[0])
    let finder = try ConflictFinder(order)
    func newMarkCount() throws -> Int {
      try join(cluster)
      try order.move(to: .init(cluster.members[0].node.base))
      var count = 0
      while let finding = try finder.next() { count += finding.marks.count }
      return count
    }
    for id in 1...2 as ClosedRange<Int64> {
      cluster.call(at: 0, "put-row", ["id": .integer(10 + id)])
      #expect(try newMarkCount() == 0)
      try cluster.split()
      let creation: JSON = ["put": "row", "record": ["id": .integer(id)], "ifAbsent": true]
      for number in [0, 2] { cluster.call(at: number, "write", ["changes": [creation]]) }
      #expect(try newMarkCount() == 1)
    }
  }

  @Test func aForgottenRefusalIsNoSuccessAndStaysInTheHistory() throws {
    let cluster = try cluster(seed: 14)
    let creation: (String, JSON) = ("write", ["changes": [["put": "row", "record": ["id": 1], "ifAbsent": true]]])
    #expect(try kinds(cluster, creation, creation) == ["refused"])
    let (node, conflicts) = (cluster.members[0].node, try list(at: cluster.members[0]))
    let keys = try node.records.refusalKeys(before: .max)
    #expect(try keys.count == 1 && node.records.refusalKeys(before: 2).isEmpty)
    let others = [[], [0xfb] + "definition".utf8, Array(keys[0].prefix(73))]
    for _ in 0..<2 { try WriteBatch.commit([.forgetRefusals(keys + others)], at: node) }
    let later = cluster.call(at: 0, "patch-row", ["id": 1, "x": 1])
    try join(cluster)
    #expect(try node.records.refusalKeys(before: .max).isEmpty)
    #expect(try list(at: cluster.members[1]) == conflicts)
    let ticket = try #require(conflicts?.first?["lost"]?["ticket"])
    #expect(cluster.call(at: 1, "outcome", ticket) == "FATE_UNKNOWN")
    #expect(cluster.call(at: 1, "outcome", later) == [:])
  }

  @Test func mergesConflictOnlyInTheSameMember() throws {
    let cluster = try cluster(seed: 9)
    func merge(_ more: JSON) -> (String, JSON) { ("patch-row", ["id": 1, ".merge": ["more": more]]) }
    cluster.call(at: 0, "put-row", ["id": 1])
    #expect(try kinds(cluster, merge(["a": ["b": 1]]), merge(["a": ["c": 2]])) == [])
    #expect(try kinds(cluster, merge(["a": ["b": 2]]), merge(["a": nil])) == ["replaced"])
  }

  @Test func aRepairKeepsLaterWorkOnOtherMembers() throws {
    let cluster = try cluster(seed: 11)
    func merge(_ more: JSON) -> (String, JSON) { ("patch-row", ["id": 1, ".merge": ["more": more]]) }
    cluster.call(at: 0, "put-row", ["id": 1, "more": ["x": 0, "y": 0]])
    #expect(try kinds(cluster, merge(["x": 1, "y": 1]), merge(["x": 2])) == ["replaced"])
    cluster.call(at: 0, [merge(["y": 99])])
    try join(cluster)
    #expect(try repairedValues(cluster) == [["x": 1, "y": 99]])
  }

  @Test func aFieldThatBothSitesHaveSetComesBackWhole() throws {
    let cluster = try cluster(seed: 13)
    func set(_ more: JSON) -> (String, JSON) { ("patch-row", ["id": 1, "more": more]) }
    cluster.call(at: 0, "put-row", ["id": 1, "more": ["v": 0]])
    #expect(try kinds(cluster, set(["card": 1]), set(["cash": 1])) == ["replaced"])
    #expect(try repairedValues(cluster) == [["card": 1]])
  }

  @Test func aRepairBringsBackAClearedStructWhole() throws {
    let schema = """
      {"namespace": "test",
       "types": [
        {"name": "place", "fields": [
          {"name": "street", "type": "string", "required": true}, {"name": "city", "type": "string", "required": true}]},
        {"name": "row", "fields": [{"name": "id", "type": "uint", "required": true}, {"name": "more", "type": "@test/place"}]}],
       "collections": [{"name": "row", "schema": "@test/row", "key": ["id"]}]}
      """
    let cluster = try cluster(
      seed: 12, of: Definition(Description(JSON(parsing: schema), name: "test.json"), after: nil))
    func merge(_ more: JSON) -> (String, JSON) { ("patch-row", ["id": 1, ".merge": ["more": more]]) }
    cluster.call(at: 0, "put-row", ["id": 1, "more": ["street": "S", "city": "X"]])
    #expect(try kinds(cluster, merge(["city": "Y"]), merge(nil)) == ["replaced"])
    #expect(try repairedValues(cluster) == [["street": "S", "city": "Y"]])
  }

  /// The field `more` in the requests that repair all conflicts.
  private func repairedValues(_ cluster: MemoryCluster) throws -> [JSON?] {
    let order = try order(at: cluster.members[0])
    let requests = try ConflictIndex().plan(in: order, ConflictChoice(), dismisses: false).requests
    return requests.map { $0.request["changes"]?[0]?["record"]?["more"] }
  }

  @Test func aProgramLosesToAPutButReplacesNothing() throws {
    let cluster = try cluster(seed: 10, of: Bank.definition())
    let transfer: (String, JSON) = ("transfer", ["from": 1, "to": 2, "amount": 3])
    for id in 1...2 { cluster.call(at: 0, "put-account", Bank.account(id, 10)) }
    #expect(try kinds(cluster, transfer, transfer) == [])
    #expect(try kinds(cluster, transfer, ("put-account", Bank.account(1, 5))) == ["replaced"])
    #expect(try kinds(cluster, transfer, transfer) == ["refused"])
  }
}

import Autobase
import CompactEncoding
import HyperDB
import Hypercore
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

@Suite struct OwnDatabaseTests {
  private func write(_ changes: JSON...) -> JSON { ["changes": .array(changes)] }

  private func transfer(_ from: Int, _ to: Int, _ amount: Int) -> JSON {
    ["from": .integer(Int64(from)), "to": .integer(Int64(to)), "amount": .integer(Int64(amount))]
  }

  /// All records of a list, page by page.
  private func all(_ cluster: MemoryCluster, at number: Int = 0, _ query: JSON = Bank.nothing) throws -> [JSON] {
    var (query, records) = (try #require(query.object), [JSON]())
    repeat {
      let page = cluster.call(at: number, "list-account", .object(query))
      records += try #require(page["records"]?.array, "\(page)")
      query["after"] = page["next"]
    } while query["after"] != nil
    return records
  }

  private func ids(_ records: [JSON]) -> [Int64] { records.compactMap { $0["id"]?.integer } }

  @Test func callsOfOneBatchSeeEachOther() throws {
    let cluster = try MemoryCluster(seed: 1, of: Bank.definition(), count: 1)
    let create = write(["put": "account", "record": Bank.account(1, 5), "ifAbsent": true])
    let results = cluster.call(
      at: 0,
      [
        ("write", create), ("write", create), ("put-account", Bank.account(2, login: "user-1")),
        ("put-account", Bank.account(2)), ("transfer", transfer(1, 2, 3)), ("transfer", transfer(1, 2, 3)),
        ("transfer", transfer(1, 9, 1)), ("put-account", ["id": 3]),
        (
          "write",
          write(["delete": "account", "key": ["id": 2]], ["delete": "account", "key": ["id": 1], "ifAbsent": true])
        ),
        ("write", write(["delete": "account", "key": ["id": 2]], ["put": "account", "record": Bank.account(2)])),
      ])
    #expect(
      results.map { $0["length"] ?? $0 } == [
        2, "CONDITION_FAILED", "NOT_UNIQUE", 3, 4, "REFUSED", "BAD_ANSWER", "BAD_REQUEST", "CONDITION_FAILED",
        "BAD_REQUEST",
      ])
    #expect(cluster.members[0].node.base.local?.length == 4, "what is refused is not appended")
    #expect(try all(cluster) == [Bank.account(1, 2), Bank.account(2, 3)])
  }

  @Test func noStateLiesInsideABatch() throws {
    let cluster = try MemoryCluster(seed: 8, of: Bank.definition(), count: 1)
    for first in [1, 21] {
      let changes = (first..<first + 20).map { id -> JSON in ["put": "account", "record": Bank.account(id)] }
      cluster.call(at: 0, "write", ["changes": .array(changes)])
    }
    let (records, length) = (cluster.members[0].node.records, try cluster.members[0].status().viewLength)
    #expect(try (2...length).compactMap { try records.at($0)?.database().count("@bank/account") } == [0, 20, 40])
  }

  @Test func listsFollowTheirBounds() throws {
    let cluster = try MemoryCluster(seed: 2, of: Bank.widened(after: Bank.definition()), count: 1)
    for id in 1...9 {
      var record = try #require(Bank.account(id).object)
      record["city"] = [nil, "Oslo", "Rome"][id % 3]
      cluster.call(at: 0, "put-account", .object(record))
    }
    let queries: [(JSON, [Int64])] = [
      (["gt": ["id": 2], "lte": ["id": 5], "limit": 2], [3, 4, 5]),
      (["index": "by-city", "limit": 2], [3, 6, 9, 1, 4, 7, 2, 5, 8]),
      (["index": "by-city", "gt": ["city": "Oslo"], "limit": 1, "reverse": true], [8, 5, 2]),
      (["index": "by-city", "eq": ["city": "Oslo"], "gte": ["id": 2], "limit": 1], [4, 7]),
      (["index": "by-city", "eq": ["city": ""], "limit": 1, "reverse": true], [9, 6, 3]),
      (["index": "by-login", "lt": ["login": "user-3"], "limit": 1], [1, 2]),
      (["index": "by-city", "gte": ["id": 8], "limit": 1], [9, 8]),
    ]
    for (query, expected) in queries { #expect(try ids(all(cluster, query)) == expected, "\(query)") }
    let wrong: [JSON] = [
      ["index": "by-town"], ["gte": ["town": "Oslo"]], ["gte": ["balance": 1, "id": 1]], ["gte": 1],
      ["gte": ["id": "1"]], ["gte": ["id": -1]], ["gt": ["id": 1], "gte": ["id": 1]], ["limit": -1], ["top": 1],
    ]
    for query in wrong { #expect(cluster.call(at: 0, "list-account", query) == "BAD_REQUEST", "\(query)") }
  }

  @Test func ofCompetingWritesExactlyOneHolds() throws {
    let cluster = try MemoryCluster(seed: 3, of: Bank.definition(), count: 3)
    cluster.call(at: 0, [("put-account", Bank.account(1, 10)), ("put-account", Bank.account(2, 10))])
    try cluster.settle()
    try cluster.split()
    let races: [(code: JSON, tickets: [JSON])] = [
      (
        "CONDITION_FAILED",
        (0..<3).map {
          cluster.call(at: $0, "write", write(["put": "account", "record": Bank.account(5, $0), "ifAbsent": true]))
        }
      ),
      (
        "CONDITION_FAILED",
        (0..<3).map {
          cluster.call(
            at: $0, "write",
            write(
              ["put": "account", "record": Bank.account(1, $0), "ifUnchanged": Bank.account(1, 10)],
              ["put": "account", "record": Bank.account(20 + $0)]))
        }
      ),
      ("NOT_UNIQUE", (0..<3).map { cluster.call(at: $0, "put-account", Bank.account(30 + $0, login: "ann")) }),
      ("REFUSED", (0..<3).map { cluster.call(at: $0, "transfer", transfer(2, 5, 7)) }),
    ]
    #expect(cluster.call(at: 0, "outcome", races[0].tickets[0]) == "NOT_SIGNED")
    cluster.connectAll()
    try cluster.settle()
    var winners: [Int] = []
    for (code, tickets) in races {
      let outcomes = tickets.map { cluster.call(at: 1, "outcome", $0) }
      #expect(outcomes.count { $0 == code } == 2, "\(outcomes)")
      winners.append(try #require(outcomes.firstIndex(of: Bank.nothing)))
    }
    #expect(
      try all(cluster) == [
        Bank.account(1, winners[1]), Bank.account(2, 3), Bank.account(5, winners[0] + 7), Bank.account(20 + winners[1]),
        Bank.account(30 + winners[2], login: "ann"),
      ])
  }

  @Test func theRegistryDecidesConditionsToo() throws {
    let cluster = try MemoryCluster(seed: 4, of: nil, count: 2)
    try cluster.split()
    let tickets = ["text", "image"].enumerated().map { number, type in
      let entry: JSON = ["name": "m", "driveKey": .string(Hex.encode(Fixed32().bytes)), "type": .string(type)]
      return cluster.call(at: number, "write", write(["put": "entry", "record": entry, "ifAbsent": true]))
    }
    cluster.connectAll()
    try cluster.settle()
    let outcomes = tickets.map { cluster.call(at: 0, "outcome", $0) }
    let view = cluster.members[1].node.view
    #expect(
      outcomes
        == (try view.get("m")?.type == "text"
          ? [Bank.nothing, "CONDITION_FAILED"] : ["CONDITION_FAILED", Bank.nothing]))
    #expect(try view.count() == 1 && view.at(cluster.members[1].status().viewLength - 1)?.count() == 1)
    // No writer can turn a registry into another database.
    try cluster.append(.setSchema(parent: Fixed32(), text: Bank.definition().text), at: 0)
    #expect(try cluster.members[0].node.records.definition().isRegistry)
  }

  /// Every transfer whose outcome says that it held has moved its amount once, and no other has.
  @Test(arguments: 0..<4 as Range<UInt64>)
  func transfersEndRightThroughPartitions(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let cluster = try MemoryCluster(seed: seed, of: Bank.definition(), count: 3)
    cluster.latencyMilliseconds = 3
    var balances = [10, 10, 10]
    cluster.call(at: 0, balances.indices.map { ("put-account", Bank.account($0, 10)) })
    try cluster.settle()
    var accepted: [(ticket: JSON, from: Int, to: Int, amount: Int)] = []
    for _ in 0..<60 {
      let (from, amount) = (Int.random(in: 0..<3, using: &random), Int.random(in: 1...9, using: &random))
      let to = (from + Int.random(in: 1...2, using: &random)) % 3
      let reply = cluster.call(at: .random(in: 0..<3, using: &random), "transfer", transfer(from, to, amount))
      if reply != "REFUSED" { accepted.append((reply, from, to, amount)) }
      try cluster.run(.random(in: 0..<12, using: &random))
      guard Int.random(in: 0..<8, using: &random) == 0 else { continue }
      try cluster.split()
      if Bool.random(using: &random) { cluster.connectAll() } else { cluster.connect(0, 1) }
    }
    try cluster.split()
    cluster.connectAll()
    try cluster.settle()
    let held = accepted.filter { cluster.call(at: 2, "outcome", $0.ticket) == Bank.nothing }
    for transfer in held {
      balances[transfer.from] -= transfer.amount
      balances[transfer.to] += transfer.amount
    }
    #expect(held.count > 10)
    #expect(try all(cluster) == balances.enumerated().map { Bank.account($0, $1) })
  }

  @Test func aMemberWithoutTheProgramWaitsAndThenAgrees() throws {
    let cluster = try MemoryCluster(seed: 5, of: Bank.definition(), count: 3)
    cluster.call(at: 0, [("put-account", Bank.account(1, 10)), ("put-account", Bank.account(2))])
    try cluster.settle()
    let teller = try #require(cluster.members[2].node.application.programs as? Bank.Teller)
    teller.isInstalled = false
    let before = try cluster.members[2].status().viewLength
    let ticket = cluster.call(at: 0, "transfer", transfer(1, 2, 4))
    #expect(try cluster.run { cluster.call(at: 0, "outcome", ticket) == Bank.nothing })
    #expect(try cluster.members[2].status().viewLength == before)
    #expect(cluster.call(at: 2, "put-account", Bank.account(3)) == "CANNOT_APPLY")
    #expect(cluster.call(at: 2, "get-account", ["id": 1]) == Bank.account(1, 10))
    teller.isInstalled = true
    try cluster.run(2_000)
    try cluster.settle()
    #expect(cluster.call(at: 2, "get-account", ["id": 2]) == Bank.account(2, 4))
  }

  @Test func theSchemaChangesWhileNodesWrite() throws {
    let first = try Bank.definition()
    let second = try Bank.widened(after: first)
    let rival = try Bank.definition(after: first, (#""version": 1"#, #""version": 2"#))
    let cluster = try MemoryCluster(seed: 6, of: first, count: 3)
    let count = DatabaseView.reindexCount + 20
    cluster.call(
      at: 0, "write", ["changes": .array((1...count).map { ["put": "account", "record": Bank.account($0)] })])
    try cluster.settle()

    try cluster.split()
    try cluster.append(.setSchema(parent: first.hash, text: second.text), at: 0)
    let traveller: JSON = ["id": 1, "login": "user-1", "balance": 0, "city": "Oslo"]
    #expect(cluster.call(at: 0, "put-account", traveller) == "BAD_REQUEST", "the change is not signed yet")
    let lost = try cluster.append(.setSchema(parent: first.hash, text: rival.text), at: 2)
    #expect(try cluster.members[2].node.records.definition().hash == rival.hash)
    cluster.call(at: 2, "delete-account", ["id": 2])
    cluster.connect(0, 1)
    #expect(try cluster.run { cluster.call(at: 1, "describe")["version"] == 2 })
    cluster.call(at: 1, "put-account", traveller)
    cluster.connect(2, 0)
    cluster.connect(2, 1)
    try cluster.settle()
    #expect(cluster.call(at: 2, "outcome", lost.json) == "STALE_SCHEMA")
    #expect(try cluster.members.allSatisfy { try $0.node.definition().hash == second.hash })

    for number in 0..<2 {
      #expect(cluster.call(at: 2, "list-account", ["index": "by-city"]) == "INDEX_INCOMPLETE")
      #expect(try all(cluster, ["index": "by-login", "limit": 1000]).count == count - 1)
      try cluster.append(.reindex, at: number)
      try cluster.settle()
    }
    #expect(try ids(all(cluster, at: 2, ["index": "by-city"])) == (3...Int64(count)) + [1])
    // A record that was read before the change is still unchanged.
    let change = write(["delete": "account", "key": ["id": 3], "ifUnchanged": Bank.account(3)])
    #expect(cluster.call(at: 2, "write", change)["length"] != nil)
    #expect(cluster.call(at: 2, "put-order", transfer(1, 2, 3)) == "ok")
  }

  @Test func aLateNodeNeedsNoFileAndCanWriteWithoutAVote() throws {
    let cluster = try MemoryCluster(seed: 7, of: Bank.definition(), count: 1)
    for id in 1...400 { cluster.call(at: 0, "put-account", Bank.account(id)) }
    cluster.definition = nil
    let late = try cluster.add()
    #expect(cluster.call(at: 1, "describe") == "CATCHING_UP")
    cluster.connectAll()
    let viewKey = try cluster.members[0].status().viewKey
    try cluster.append(.addPlainWriter(#require(late.node.localKey).bytes), at: 0)
    #expect(try cluster.run { late.node.base.isWritable && cluster.call(at: 1, "describe")["name"] == "bank" })
    #expect(late.node.base.fastForwardCount > 0)
    try cluster.settle()
    let ticket = cluster.call(at: 1, "put-account", Bank.account(401))
    #expect(try cluster.run { cluster.call(at: 1, "outcome", ticket) == Bank.nothing })
    #expect(try !late.node.base.isIndexer && cluster.members[0].status().viewKey == viewKey)
    // The only indexer keeps its vote.
    try cluster.append(.addPlainWriter(cluster.members[0].node.base.key.bytes), at: 1)
    try cluster.settle()
    #expect(cluster.members[0].node.base.isIndexer)
  }
}

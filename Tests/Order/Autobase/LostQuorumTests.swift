import CompactEncoding
import JSON
import TestSupport
import Testing

@testable import Autobase
@testable import AutobaseOrder

/// Bases that have lost their quorum and continue with other indexers, also when the lost ones return.
@Suite struct LostQuorumTests {
  /// Indexers that have come to rest, each with a value, unless their view must be empty.
  private func cluster(_ count: Int = 3, isEncrypted: Bool = false, isEmpty: Bool = false) throws -> StoreCluster {
    var cluster = StoreCluster()
    if isEncrypted { cluster.encryptionKey = Fixed32([UInt8](repeating: 7, count: 32)) }
    cluster.pace = 1_000
    for i in 1...count { try cluster.add(seed: UInt8(i)) }
    try cluster.bases[0].appendAck()
    for i in 1..<count {
      try cluster.bases[0].append(cluster.addition(of: i))
      try cluster.settle(Array(0...i))
    }
    for i in 0..<count where !isEmpty { try cluster.bases[i].append(cluster.value("first \(i)")) }
    try cluster.settle(Array(0..<count))
    for base in cluster.bases { #expect(base.activeIndexerCount == count) }
    return cluster
  }

  /// Node `i` replaces the indexers by itself and `others`.
  ///
  /// - Returns: whether it did; it cannot if blocks of the views are missing, or if its own vote changes the indexers.
  @discardableResult
  private func recover(_ cluster: StoreCluster, _ i: Int, with others: [Int] = []) throws -> Bool {
    let base = cluster.bases[i]
    let keys = try ([i] + others).map { try #require(cluster.bases[$0].local).key }
    let operation: JSON = [
      "fork": [
        "indexers": .array(keys.map { text($0) }),
        "system": ["key": text(base.system.view.key), "length": number(base.indexedLength)],
      ]
    ]
    try base.append(Array(operation.text().utf8))
    return base.info.indexers.map(\.key) == keys
  }

  /// Lets nodes exchange everything, and compare their system cores.
  private func meet(_ cluster: inout StoreCluster, _ nodes: [Int]) throws {
    for _ in 0..<8 {
      try cluster.settle(nodes)
      cluster.now += 150_000
      for i in nodes { try cluster.bases[i].acknowledge(isStalled: true) }
    }
    try cluster.settle(nodes)
  }

  private func values(_ cluster: StoreCluster, _ i: Int) throws -> Set<[UInt8]> {
    try Set(cluster.bases[i].view("view").blocks())
  }

  /// All nodes have the same history, signed to its end.
  private func expectEqual(_ cluster: StoreCluster, _ nodes: [Int], _ what: String = "") throws {
    let standings = try nodes.map { i in
      let base = cluster.bases[i]
      let view = try base.view("view")
      return "system \(base.system.view.key.short), view \(view.treeHash.short) \(view.signedLength)/\(view.length), "
        + "indexers \(base.info.indexers.map(\.key.short).joined(separator: " "))"
    }
    let view = try cluster.bases[nodes[0]].view("view")
    #expect(Set(standings).count == 1, "\(what)\n\(standings.joined(separator: "\n"))")
    #expect(view.signedLength == view.length, "\(what): \(standings[0])")
  }

  /// The remaining node continues with all its entries, a new one joins, and the lost ones follow when they return. The
  /// entries that they wrote meanwhile are kept, final or not.
  @Test(arguments: [false, true])
  func lastIndexerContinuesAlone(isEncrypted: Bool) throws {
    var cluster = try cluster(isEncrypted: isEncrypted)
    try cluster.bases[1].append(cluster.value("open"))
    try cluster.turn(0, from: [0, 1], acknowledges: false)
    try cluster.bases[0].append(cluster.value("acknowledged"))
    try cluster.bases[2].append(cluster.value("unheard"))
    try cluster.settle([1, 2])
    #expect(try cluster.bases[1].view("view").signedLength > cluster.bases[0].view("view").signedLength)
    let key = cluster.bases[0].key
    try recover(cluster, 0)
    try cluster.bases[0].append(cluster.value("after"))
    try cluster.settle([0])
    try expectEqual(cluster, [0])
    #expect(cluster.bases[0].key == key)
    for value in ["first 0", "first 1", "first 2", "open", "acknowledged", "after"] {
      #expect(try values(cluster, 0).contains(cluster.value(value)), "\(value)")
    }
    try cluster.add(seed: 9)
    try cluster.bases[0].append(cluster.addition(of: 3))
    try cluster.settle([0, 3])
    #expect(cluster.bases[3].isIndexer && cluster.bases[0].activeIndexerCount == 2)
    try cluster.bases[1].append(cluster.value("alone"))
    try cluster.settle([0, 1, 3])
    try cluster.settle([0, 1, 2, 3])
    try expectEqual(cluster, [0, 1, 2, 3])
    #expect(try values(cluster, 0).isSuperset(of: [cluster.value("unheard"), cluster.value("alone")]))
    // They are writers, and can become indexers again.
    #expect(cluster.bases[1].isWritable && !cluster.bases[1].isIndexer)
    for i in [1, 2] { try cluster.bases[0].append(cluster.addition(of: i)) }
    try cluster.settle([0, 1, 2, 3])
    #expect(cluster.bases.allSatisfy { $0.activeIndexerCount == 4 })
  }

  /// With an empty view, a node that joins later must recognize it as the same view.
  @Test func emptyViewIsContinued() throws {
    var cluster = try cluster(isEmpty: true)
    try recover(cluster, 0)
    try cluster.settle([0])
    try cluster.add(seed: 9)
    try cluster.bases[0].append(cluster.addition(of: 3))
    try cluster.settle([0, 3])
    try cluster.bases[0].append(cluster.value("first"))
    try cluster.settle([0, 3])
    try expectEqual(cluster, [0, 3])
    #expect(cluster.bases[3].isIndexer)
  }

  @Test func twoOfFiveIndexersContinue() throws {
    var cluster = try cluster(5)
    try cluster.bases[3].append(cluster.value("three"))
    try cluster.bases[4].append(cluster.value("four"))
    try cluster.settle([3, 4])
    #expect(try cluster.bases[3].view("view").signedLength == 5)
    try recover(cluster, 3, with: [4])
    try cluster.settle([3, 4])
    try expectEqual(cluster, [3, 4])
    #expect(cluster.bases[4].isIndexer && cluster.bases[4].activeIndexerCount == 2)
    try cluster.bases[0].append(cluster.value("zero"))
    try meet(&cluster, [0, 1, 2, 3, 4])
    try expectEqual(cluster, [0, 1, 2, 3, 4])
    #expect(try values(cluster, 1).count == 8)
  }

  /// Two nodes remain, and each continues as if it were alone. When they meet, one follows the other, and so do nodes
  /// that return.
  @Test func separateHistoriesMerge() throws {
    var cluster = try cluster()
    for i in 0..<2 {
      try cluster.bases[i].append(cluster.value("open \(i)"))
      try recover(cluster, i)
      for n in 0..<10 { try cluster.bases[i].append(cluster.value("after \(i) \(n)")) }
    }
    #expect(cluster.bases[0].system.view.key != cluster.bases[1].system.view.key)
    try meet(&cluster, [0, 1])
    try expectEqual(cluster, [0, 1])
    #expect(cluster.bases[0].activeIndexerCount == 1)
    #expect(try values(cluster, 0).count == 25)
    try meet(&cluster, [0, 1, 2])
    try expectEqual(cluster, [0, 1, 2])
  }

  /// The others were up, and have replaced the node that thought them lost. It follows them. Its return as a writer
  /// does not bring back the line that it has left, which would undo what they have signed.
  @Test func replacedNodeFollowsTheOthers() throws {
    var cluster = try cluster()
    try cluster.add(seed: 9)
    for base in cluster.bases { (base.application as? RecordedApplication)?.ignoresRefusals = true }
    try cluster.bases[0].append(cluster.value("open"))
    try cluster.bases[1].append([cluster.removal(of: 0), cluster.addition(of: 3)])
    try cluster.settle([1, 2, 3])
    try recover(cluster, 0)
    try cluster.bases[0].append(cluster.value("after"))
    try cluster.bases[1].append(cluster.value("elsewhere"))
    try cluster.settle([1, 2, 3])
    try meet(&cluster, [0, 1, 2, 3])
    try expectEqual(cluster, [0, 1, 2, 3])
    #expect(cluster.bases[0].activeIndexerCount == 3 && !cluster.bases[0].isWritable)
    let signed = try cluster.bases[1].view("view").blocks()
    try cluster.bases[1].append(cluster.addition(of: 0))
    try meet(&cluster, [0, 1, 2, 3])
    try expectEqual(cluster, [0, 1, 2, 3])
    #expect(cluster.bases[0].isIndexer)
    #expect(try cluster.bases[0].view("view").blocks() == signed && signed.contains(cluster.value("elsewhere")))
    #expect(cluster.bases[0].encryption.length == 0)
  }

  /// A change of the indexers was final only at a node that was then lost.
  @Test func unknownIndexerChangeIsMerged() throws {
    var cluster = try cluster()
    try cluster.add(seed: 9)
    try cluster.bases[1].append(cluster.addition(of: 3))
    try cluster.settle([1, 2, 3])
    #expect(cluster.bases[1].activeIndexerCount == 4)
    try recover(cluster, 0)
    for i in 0..<2 { try cluster.bases[i].append(cluster.value("after \(i)")) }
    try meet(&cluster, [0, 1, 3])
    try expectEqual(cluster, [0, 1, 3])
    #expect(try values(cluster, 0).count == 5)
  }

  /// A node that joins later finds the new indexers, although the founder is lost and its newest entry is older than
  /// the replacement. The same holds when a lost node has returned, whose entries the old rules would count as votes.
  @Test func laterNodesFindTheNewIndexers() throws {
    var cluster = try cluster()
    // Before the replacement, they had tried to replace one by vote.
    try cluster.bases[1].append([cluster.removal(of: 0), cluster.value("open")])
    try recover(cluster, 1)
    for n in 0..<30 { try cluster.bases[1].append(cluster.value("\(n)")) }
    try cluster.add(seed: 9)
    try meet(&cluster, [1, 3])
    try expectEqual(cluster, [1, 3])
    try cluster.bases[2].append(cluster.value("back"))
    try meet(&cluster, [1, 2, 3])
    try cluster.add(seed: 10)
    try meet(&cluster, [1, 2, 3, 4])
    try expectEqual(cluster, [1, 2, 3, 4])
    #expect(try values(cluster, 4).contains(cluster.value("back")))
  }

  /// Separate groups replace indexers any number of times; in the end there is one history with all entries.
  @Test(arguments: 1...(isLong ? 300 : 12) as ClosedRange<UInt64>, [false, true])
  func allReplacementsEndInOneHistory(seed: UInt64, withOffers: Bool) throws {
    var generator = SeededGenerator(seed: seed)
    let count = Int.random(in: 2...5, using: &generator)
    var cluster = try cluster(count)
    (cluster.makesOffers, cluster.pace) = (withOffers, 300)
    var written = Set((0..<count).map { cluster.value("first \($0)") })
    for base in cluster.bases { (base.application as? RecordedApplication)?.ignoresRefusals = true }
    for round in 0..<Int.random(in: 1...4, using: &generator) {
      // Each node is in one of two parts, or down.
      var parts: [[Int]] = [[], [], []]
      for i in cluster.bases.indices { parts[Int.random(in: 0..<3, using: &generator)].append(i) }
      for part in parts[..<2] where !part.isEmpty {
        if Bool.random(using: &generator) { try cluster.settle(part, rounds: 30) }
        let i = part.randomElement(using: &generator) ?? 0
        let base = cluster.bases[i]
        let isLost = !base.info.indexers.isEmpty && base.system.view.signedLength < base.length
        if isLost || Bool.random(using: &generator), base.isWritable {
          let others = try part.filter { other in
            guard other != i, let key = cluster.bases[other].local?.key else { return false }
            return try base.system.get(key).map { $0.length > 0 && !$0.isRemoved } ?? false
          }
          try recover(cluster, i, with: others)
        }
        if cluster.bases.count < 8, Bool.random(using: &generator), base.isWritable {
          try cluster.add(seed: UInt8(20 + cluster.bases.count))
          try base.append(cluster.addition(of: cluster.bases.count - 1))
        }
        for j in part where cluster.bases[j].isWritable {
          let value = cluster.value("\(round) \(j)")
          try cluster.bases[j].append(value)
          written.insert(value)
        }
        if Bool.random(using: &generator) { try cluster.settle(part, rounds: 30) }
      }
    }
    let all = Array(cluster.bases.indices)
    try meet(&cluster, all)
    try expectEqual(cluster, all, "seed \(seed)")
    #expect(try values(cluster, 0) == written, "seed \(seed)")
  }
}

extension Fixed32 {
  fileprivate var short: String { String(description.prefix(6)) }
}

import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import Testing

@testable import Autobase
@testable import AutobaseOrder

@Suite struct MissingBlockTests {
  /// An application that reads the first block of its view for every value: after a fast-forward that block must be
  /// fetched before anything is applied.
  private final class Reader: Application {
    let viewNames = ["view"]
    private(set) var applied = 0

    func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws {
      for node in nodes {
        let view = try host.view("view")
        if view.length > 0 { _ = try view.block(at: 0) }
        if node.isOptimistic { try host.ackWriter(node.from) }
        if let key = try JSON(parsing: node.value)["add"]?.key() {
          try host.addWriter(key)
        } else {
          try view.append([node.value])
        }
        applied += 1
      }
    }
  }

  /// Nodes, the second of which continues from a state that the first has signed, without the blocks of its view.
  ///
  /// - Parameter indexers: the nodes that the first one adds before.
  private func cluster(_ count: UInt8, indexers: [Int] = []) throws -> StoreCluster {
    let options = Autobase.Options(isOptimistic: true, downloadsViews: false)
    var cluster = StoreCluster()
    for seed in 1...count {
      let store = try Corestore.inMemory(primaryKey: Fixed32([UInt8](repeating: seed, count: 32)))
      cluster.stores.append(store)
      cluster.downloaded.append(0)
      cluster.bases.append(try Autobase(store, Reader(), key: cluster.bases.first?.key, options: options))
    }
    let (writer, reader) = (cluster.bases[0], cluster.bases[1])
    for i in 0...40 { try writer.append(cluster.value("\(i)")) }
    for i in indexers {
      try writer.append(cluster.addition(of: i))
      try cluster.settle([0] + indexers)
    }
    reader.setFastForwardTarget(writer.system.view.key)
    while reader.fastForwardCount == 0 {
      try reader.fastForward(now: 0)
      try cluster.download(1, from: [0])
    }
    return cluster
  }

  /// An optimistic entry of a stranger is not refused because a block is missing.
  @Test func offersWaitForABlock() throws {
    var cluster = try cluster(3)
    let (writer, reader, stranger) = (cluster.bases[0], cluster.bases[1], cluster.bases[2])
    try stranger.enqueue(cluster.value("offer"), isOptimistic: true)
    try stranger.advance()
    try writer.hintWriter(#require(stranger.local).key)
    let length = try writer.view("view").length
    try cluster.settle([0, 2])
    #expect(try writer.view("view").length == length + 1)
    try cluster.settle([0, 1])
    #expect(reader.fastForwardCount == 1)
    #expect(try reader.view("view").treeHash == writer.view("view").treeHash)
  }

  /// The indexers have changed twice, and peers keep the blocks of the view only under its present key. The indexers that
  /// the node knows stopped on different system cores, so their votes lead nowhere.
  ///
  /// - Parameter areEndsLost: whether their newest nodes were lost with them.
  @Test(arguments: [false, true]) func baseMovesOnWhenNoPeerHasTheBlock(areEndsLost: Bool) throws {
    var cluster = try cluster(5, indexers: [2])
    let (writer, reader) = (cluster.bases[0], cluster.bases[1])
    let old = try writer.view("view").key
    try writer.append(cluster.value("needs the first block"))
    try writer.append(cluster.addition(of: 3))
    try cluster.settle([0, 2, 3])
    try writer.append(cluster.addition(of: 4))
    try cluster.settle([0, 3, 4])
    for i in 0..<20 { try writer.append(cluster.value("later \(i)")) }
    try cluster.settle([0, 3, 4])
    try cluster.stores[3].get(key: old).clear(0..<1)
    for i in [0, 2] where areEndsLost {
      try cluster.bases[i].appendAck()
      try cluster.download(3, from: [i])
      let log = try cluster.stores[3].get(key: #require(cluster.bases[i].local).key)
      try log.clear(log.length - 1..<log.length)
    }
    for _ in 0..<10 {
      try cluster.settle([3, 1])
      cluster.now += 5_000
    }
    #expect(reader.systemKey == writer.systemKey)
    #expect(reader.obstacle == nil)
    #expect(try reader.view("view").treeHash == writer.view("view").treeHash)
  }

  /// The base looks for the system core of a member whose next node refers to a missing one, and whose newest node is on its
  /// way. That node changes nothing in the base when it arrives, so the base must remember to look again.
  @Test func baseLooksAgainAtAMemberThatItCannotOrder() throws {
    var cluster = try cluster(3, indexers: [2])
    let (writer, reader, member) = (cluster.bases[0], cluster.bases[1], cluster.bases[2])
    let key = try #require(member.local).key
    try writer.append(cluster.value("referred to"))
    try cluster.turn(2, from: [0])
    for i in 0..<3 { try member.append(cluster.value("later \(i)")) }
    for log in try [writer.key, key].map({ try cluster.stores[2].get(key: $0) }) {
      try log.clear(log.length - 1..<log.length)
    }
    for _ in 0..<5 { try cluster.turn(1, from: [2]) }
    #expect(reader.readers[key]?.missing?.key == writer.key)
    try reader.fastForward(now: 200_000)
    #expect(reader.fastForwardState.needs.missing[key] != nil)
    try reader.fastForward(now: 200_001)
    #expect(reader.fastForwardDeadline != nil)
  }

  @Test func applyWaitsForABlock() throws {
    var cluster = try cluster(2)
    let (writer, reader) = (cluster.bases[0], cluster.bases[1])
    let length = reader.length
    #expect(length == writer.length && (reader.application as? Reader)?.applied == 0)
    // Reading a missing block throws instead of waiting, and the block is fetched.
    #expect(throws: LogError.self) { try reader.view("view").block(at: 7) }
    #expect(reader.obstacle == nil)
    func wanted() -> [Range<UInt64>]? {
      for core in reader.wantedCores where core.role == .view("view") {
        if case .head(let blocks) = core.download { return blocks }
      }
      return nil
    }
    #expect(wanted() == [7..<8])
    // A new value: `apply` needs block 0.
    try writer.append(cluster.value("next"))
    let (source, copy) = (try cluster.stores[0].get(key: writer.key), try cluster.stores[1].get(key: writer.key))
    try copy.apply(
      source.proof(for: ProofRequest(upgrade: .init(start: copy.length, length: source.length - copy.length))))
    let index = source.length - 1
    try copy.apply(
      source.proof(for: ProofRequest(block: .init(index: index, nodes: try copy.missingNodes(block: index)))))
    try reader.advance()
    #expect(reader.length == length)
    #expect(reader.missingBlocks.map { $0.view } == ["view"] && reader.missingBlocks.first?.blocks == [0])
    #expect(try reader.status().obstacle == .missingBlocks(view: "view", indexes: [0]))
    #expect(wanted() == [0..<1, 7..<8])
    #expect(try !reader.isBehind())
    try cluster.settle([0, 1])
    #expect(reader.length == writer.length)
    #expect(reader.obstacle == nil)
    #expect(try reader.view("view").length == writer.view("view").length)
    #expect(cluster.downloaded[1] < 40)
  }

  /// An application that prefers a fast-forward to applying the missing entries.
  @Test func applicationCanPreferAFastForward() throws {
    var cluster = try StoreCluster(2)
    let (writer, reader) = (cluster.bases[0], cluster.bases[1])
    try writer.append(cluster.value("a"))
    try cluster.settle([0, 1])
    for i in 0..<3 { try writer.append(cluster.value("\(i)")) }
    reader.noteRemoteLength(of: reader.system.view.key, writer.length)
    try reader.fastForward(now: 0)
    #expect(!reader.isFastForwarding)
    reader.preferFastForward()
    try reader.fastForward(now: 0)
    #expect(reader.isFastForwarding)
    while reader.fastForwardCount == 0 {
      try cluster.download(1, from: [0])
      try reader.fastForward(now: 0)
    }
    #expect(reader.length == writer.length)
  }
}

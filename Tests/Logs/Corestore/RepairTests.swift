import CompactEncoding
import Corestore
import Hypercore
import TestSupport
import Testing

/// Damage in stored logs is found and located, and repaired with the smallest possible loss.
@Suite struct RepairTests {
  private let directory = TemporaryDirectory()

  private func blocks(_ count: Int) -> [[UInt8]] { (0..<count).map { Array("block number \($0)".utf8) } }

  private func damageNode(_ index: UInt64, of log: Hypercore, in store: Corestore) throws {
    let area = try #require(try store.cores().first { $0.key == log.key }).area
    try store.write {
      let node = try #require(try store.context.storage.node(index, in: area))
      var hash = node.hash.bytes
      hash[Int(index % 32)] ^= 4
      try store.context.storage.putNodes(
        [TreeNode(index: index, size: node.size, hash: Fixed32(hash) ?? Fixed32())], in: area)
    }
  }

  private func damageBlock(_ index: UInt64, of log: Hypercore, in store: Corestore) throws {
    let area = try #require(try store.cores().first { $0.key == log.key }).area
    try store.write {
      var block = try #require(try store.context.storage.block(index, in: area))
      block[block.count / 2] ^= 1
      try store.context.storage.putBlock(block, at: index, in: area)
    }
  }

  /// Runs both kinds of audit, which must find the same.
  private func audit(_ store: Corestore) throws -> LogAudit {
    let record = try store.cores()[0]
    let audits = try [false, true].map { try store.audit(record, isQuiet: $0)[0] }
    #expect(audits[0] == audits[1])
    return audits[0]
  }

  @Test(arguments: [1, 2, 3, 64, 77, 100]) func everyDamagedNodeIsRepaired(count: Int) throws {
    for index in 0..<UInt64(2 * count - 1) {
      let store = try Corestore.inMemory()
      let log = try store.get(name: "log")
      try log.append(blocks(count))
      guard FlatTree.rightSpan(index) < 2 * count else { continue }
      try damageNode(index, of: log, in: store)
      #expect(try !audit(store).isSound)
      let record = try store.cores()[0]
      let planned = try store.repair(record, isDryRun: true)
      #expect(try !audit(store).isSound)
      let repair = try store.repair(record)
      #expect(repair == planned && repair.mendedHashes == 1 && repair.lostBlocks.isEmpty)
      #expect(try audit(store).isSound && store.repair(record).isNeeded == false)
      #expect(try (0..<log.length).map { try log.block(at: $0) } == blocks(count))
    }
  }

  /// Much damage at once, in a file: undamaged blocks stay, and lost ones are fetched again from a peer.
  @Test(arguments: 1...12 as ClosedRange<UInt64>) func lostBlocksAreFetchedAgain(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let count = Int.random(in: 1...200, using: &random)
    let store = try Corestore(directory: directory.path, options: StoreOptions(durability: .normal))
    let log = try store.get(name: "log")
    try log.append(blocks(count))
    let other = try Corestore.inMemory()
    let source = try other.get(keyPair: store.keyPair(named: "log"))
    try source.append(blocks(count))
    var damaged: Set<UInt64> = []
    for _ in 0..<Int.random(in: 1...6, using: &random) {
      let index = UInt64.random(in: 0..<UInt64(count), using: &random)
      if damaged.insert(index).inserted { try damageBlock(index, of: log, in: store) }
      if Bool.random(using: &random), let node = FlatTree.nodes(ofEntry: index).randomElement(using: &random) {
        try damageNode(node, of: log, in: store)
      }
    }
    let found = try audit(store)
    #expect(!found.isSound && found.firstBadBlock != nil, "seed \(seed)")
    let record = try store.cores()[0]
    let repair = try store.repair(record)
    guard repair.isHeadSigned else {
      // A root and a block below it are damaged, so nothing proves the rest.
      #expect(try !audit(store).isSound)
      return
    }
    for index in damaged { #expect(repair.lostBlocks.contains { $0.contains(index) }, "seed \(seed)") }
    #expect(try audit(store).isSound, "seed \(seed)")
    #expect(log.contiguousLength == repair.lostBlocks[0].lowerBound)
    for index in 0..<log.length where try log.get(index) == nil {
      let nodes = try log.missingNodes(block: index)
      let proof = try source.proof(for: .init(block: .init(index: index, nodes: nodes)))
      #expect(try log.apply(proof))
    }
    #expect(try audit(store).isSound && log.contiguousLength == log.length)
    #expect(try (0..<log.length).map { try log.block(at: $0) } == blocks(count))
  }

  @Test func damagedDraftsAreDeleted() throws {
    let store = try Corestore.inMemory()
    let log = try store.get(name: "log")
    try log.append(blocks(5))
    let draft = try log.session(named: "draft")
    try draft.append(blocks(9))
    let record = try store.cores()[0]
    #expect(try store.audit(record).map(\.checkedBlocks) == [5, 9])
    let area = try #require(try store.context.storage.drafts(of: record.id).first).id
    try store.write { try store.context.storage.putBlock([1], at: 7, in: area) }
    let audits = try store.audit(record)
    #expect(audits[0].isSound && audits[1].draft == "draft" && audits[1].firstBadBlock == 7)
    #expect(try store.repair(record).lostDrafts == ["draft"])
    #expect(try store.audit(record).count == 1)
    #expect(log.length == 5)
  }
}

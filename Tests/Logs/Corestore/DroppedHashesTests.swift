import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import TestSupport
import Testing

/// A compacted log keeps only the tree nodes that it needs (docs/internals/adr/0045).
@Suite struct DroppedHashesTests {
  private static func blocks(_ range: Range<UInt64>) -> [[UInt8]] { range.map { Array("block-\($0)".utf8) } }

  private static func storedNodes(_ log: Hypercore) throws -> Set<UInt64> {
    try log.context.read { Set(try log.context.storage.nodeIndexes(0..<log.length, in: log.area)) }
  }

  /// The rule from the top down: the roots, and both children of each node with a kept block.
  private static func neededNodes(length: UInt64, isKept: (UInt64) -> Bool) -> Set<UInt64> {
    var open = FlatTree.fullRoots(length: length)
    var needed = Set(open)
    while let node = open.popLast() {
      guard FlatTree.blocks(below: node).contains(where: isKept), let left = FlatTree.leftChild(node),
        let right = FlatTree.rightChild(node)
      else { continue }
      needed.formUnion([left, right])
      open += [left, right]
    }
    return needed
  }

  /// The logs are longer than one step of the deletion, and are compacted twice.
  @Test(arguments: 0..<6 as Range<UInt64>) func exactlyTheNeededNodesStay(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let directory = TemporaryDirectory()
    let store = try seed % 2 == 0 ? Corestore(directory: directory.path) : Corestore.inMemory()
    let log = try store.get(name: "log")
    var kept: Set<UInt64> = []
    var cut: UInt64 = 0
    for _ in 0..<2 {
      try log.append(Self.blocks(log.length..<log.length + UInt64.random(in: 1...2_500, using: &random)))
      let next = UInt64.random(in: cut..<log.length, using: &random)
      kept = kept.union(cut..<next).sorted().filter { _ in Int.random(in: 0..<(seed < 4 ? 9 : 300), using: &random) == 0
      }
      .reduce(into: []) { $0.insert($1) }
      cut = next
      try log.setCut(Cut(start: cut, state: cut))
      _ = try store.thin(log, before: cut, isKept: kept.contains)
      let before = try Self.storedNodes(log)
      let count = try store.dropHashes(of: log)
      let needed = Self.neededNodes(length: log.length) { $0 >= cut || kept.contains($0) }
      #expect(try Self.storedNodes(log) == needed, "seed \(seed)")
      #expect(count == before.count - needed.count, "seed \(seed)")
      #expect(try store.dropHashes(of: log) == 0, "seed \(seed)")
      #expect(try log.audit().faults.isEmpty, "seed \(seed)")
      #expect(try Excerpt(decoding: Excerpt(of: log, blocks: kept).encoded()).blocks.count == kept.count)
      #expect(try log.provesUpgrade(from: cut), "seed \(seed)")
    }
    try log.truncate(to: cut)
    try log.append([[1]])
    #expect(try log.audit().faults.isEmpty, "seed \(seed)")
  }

  @Test func aNewReaderGetsThePrologueAndTheHead() throws {
    let store = try Corestore.inMemory()
    let former = try store.get(name: "former")
    try former.append(Self.blocks(0..<37))
    let keyPair = try store.keyPair(named: "next")
    var manifest = Manifest(publicKey: keyPair.publicKey)
    manifest.prologue = Manifest.Prologue(hash: try former.treeHash(), length: 37)
    let log = try store.get(key: manifest.key, manifest: manifest, keyPair: keyPair)
    try log.copyPrologue(from: former)
    try log.append(Self.blocks(37..<300))
    try log.setCut(Cut(start: 290, state: 290))
    _ = try store.thin(log, before: 290) { _ in false }
    #expect(try store.dropHashes(of: log) > 500)
    let reader = try Corestore.inMemory().get(key: log.key)
    try reader.apply(log.proof(for: ProofRequest(upgrade: .init(start: 0, length: 300), manifest: true)))
    #expect(reader.length == 300)
    #expect(try !log.provesUpgrade(from: 150))
  }

  /// The proof of a kept block contains the roots of some shorter logs, so a peer of such a length needs no new start.
  @Test func aKeptBlockAllowsUpgradesFromTheLengthsOnItsPath() throws {
    let store = try Corestore.inMemory()
    let log = try store.get(name: "log")
    try log.append(Self.blocks(0..<400))
    try log.setCut(Cut(start: 390, state: 390))
    _ = try store.thin(log, before: 390) { $0 == 1 }
    _ = try store.dropHashes(of: log)
    #expect(try (1..<300).filter { try log.provesUpgrade(from: $0) } == [1, 2, 4, 8, 16, 32, 64, 128, 256])
  }

  /// A request that was sent before the compaction may be answered after it.
  @Test(arguments: [true, false]) func aLateBlockIsNotStoredBelowADeletedNode(inSameProcess: Bool) throws {
    let source = try Corestore.inMemory().get(name: "log")
    try source.append(Self.blocks(0..<64))
    let directory = TemporaryDirectory()
    let store = try Corestore(directory: directory.path)
    let log = try store.get(key: source.key)
    try log.apply(source.proof(for: ProofRequest(upgrade: .init(start: 0, length: 64), manifest: true)))
    let verifier = BlockVerifier(log)
    func receive(_ index: UInt64, siblingCount: UInt64) throws -> BlockVerifier.Outcome {
      let block = try #require(try source.proof(for: .init(block: .init(index: index, nodes: siblingCount))).block)
      return try store.write {
        try verifier.refresh()
        let outcome = try verifier.add(block: index, block.value[...], siblings: block.nodes[...])
        try verifier.store()
        return outcome
      }
    }
    #expect(try receive(8, siblingCount: 6) == .proven)
    let other = try inSameProcess ? store : Corestore(directory: directory.path)
    let compacted = try other.get(key: log.key)
    try compacted.setCut(Cut(start: 60, state: 60))
    _ = try other.thin(compacted, before: 60) { _ in false }
    _ = try other.dropHashes(of: compacted)
    #expect(try receive(9, siblingCount: 0) == .waits)
    #expect(try log.audit().faults.isEmpty)
  }

  @Test func aStepThatLeavesABlockWithoutProofIsUndone() throws {
    let store = try Corestore.inMemory()
    let log = try store.get(name: "log")
    try log.append(Self.blocks(0..<64))
    try log.setCut(Cut(start: 60, state: 60))
    _ = try store.thin(log, before: 60) { $0 == 9 }
    // The sibling of block 9 gets another hash.
    let other = TreeNode(index: 16, size: 7, hash: try log.treeHash())
    try store.write { try store.context.storage.putNodes([other], in: log.area) }
    let before = try Self.storedNodes(log)
    let error = #expect(throws: Hypercore.UnprovableBlock.self) { try store.dropHashes(of: log) }
    #expect(error?.index == 9)
    #expect(try Self.storedNodes(log) == before)
  }
}

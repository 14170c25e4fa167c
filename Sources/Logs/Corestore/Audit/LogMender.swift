import ByteCoding
import Hypercore

/// Repairs a stored log and its drafts, inside an open transaction.
///
/// It does not notify open sessions. They read the log again in their next transaction, as after a commit of another
/// process.
struct LogMender {
  private let record: CoreRecord
  private let storage: any Storage
  private let isDryRun: Bool
  private let blocks: Range<UInt64>
  private(set) var repair: LogRepair

  init(_ record: CoreRecord, _ storage: any Storage, isDryRun: Bool, blocks: Range<UInt64> = 0..<BlockID.limit) {
    self.blocks = blocks
    self.record = record
    self.storage = storage
    self.isDryRun = isDryRun
    repair = LogRepair(key: record.key)
  }

  mutating func run() throws {
    guard let area = try storage.defaultArea(of: record) else { return repair.isHeadSigned = false }
    let verifier = Verifier(key: record.key, manifest: try record.manifest.map { try Manifest(decoding: $0) })
    let found = try mend(area) { verifier.accepts($0, signature: area.head.signature) }
    guard found != nil || area.head.length == 0 else { return repair.isHeadSigned = false }
    if let found { try store(found.tree, found.mender, in: area) }
    for draft in try storage.drafts(of: record.id) {
      let found = try mend(draft) { $0.hash == draft.head.rootHash }
      if let found, !found.mender.losesBlocks {
        repair.mendedHashes += found.mender.nodes.count
        if !isDryRun { try storage.putNodes(found.mender.nodes, in: draft.id) }
      } else if try storage.dependents(of: draft.id).isEmpty {
        repair.lostDrafts.append(draft.name ?? "")
        if !isDryRun { try storage.deleteArea(draft.id) }
      }
    }
  }

  private func mend(
    _ area: Area, where isRight: (MerkleTree) -> Bool
  ) throws -> (tree: MerkleTree, mender: TreeMender)? {
    let head = area.head
    let own = blocks.clamped(to: (area.dependency?.length ?? 0)..<UInt64.max)
    var mender = TreeMender(StoredRows(storage).reader(of: area), blocks: own)
    func tree(_ roots: [TreeNode]) -> MerkleTree? {
      try? MerkleTree(roots: roots, length: head.length, fork: head.fork)
    }
    let roots = try mender.roots(length: head.length) { tree($0).map(isRight) ?? false }
    guard let roots, let tree = tree(roots) else { return nil }
    for root in roots { try mender.mend(root) }
    return (tree, mender)
  }

  private mutating func store(_ tree: MerkleTree, _ mender: TreeMender, in stored: Area) throws {
    var area = stored
    area.head.rootHash = tree.hash
    repair.mendedHashes += mender.nodes.count + (area.head == stored.head ? 0 : 1)
    repair.lostBlocks = mender.lostRanges
    let stated = blocks.clamped(to: 0..<min(area.contiguousLength, area.head.length))
    if try !storage.hasBlocks(stated, in: area.id) {
      let missing = try storage.firstMissingBlock(from: stated.lowerBound, in: area.id)
      // Readers rely on this number.
      area.contiguousLength = missing
      repair.lostBlocks.insert(missing..<missing + 1, at: 0)
    }
    guard !isDryRun else { return }
    try noteLossesBeforeCut(in: area.id)
    for node in mender.lostSubtrees { try removeEntries(below: node, in: area.id) }
    for block in mender.lostBlocks { try storage.deleteBlocks(block..<block + 1, in: area.id) }
    try storage.putNodes(mender.nodes, in: area.id)
    area.contiguousLength = min(area.contiguousLength, repair.lostBlocks.first?.lowerBound ?? .max)
    if area != stored { try storage.updateArea(area) }
    guard let end = repair.lostBlocks.map(\.upperBound).max() else { return }
    let before = Cut.damagedLength(try storage.userData(Cut.damageKey, in: area.id))
    try storage.setUserData(Cut.damageKey, Writer.bytes { $0.uint(max(before, end)) }, in: area.id)
  }

  /// Readers of the history would otherwise take these blocks for compacted, and skip their records.
  private func noteLossesBeforeCut(in area: AreaID) throws {
    guard let cut = try storage.userData(Cut.userDataKey, in: area).flatMap({ try? Cut(decoding: $0) }) else { return }
    let new = try repair.lostBlocks.flatMap {
      try $0.clamped(to: 0..<cut.start).filter { try storage.hasBlock($0, in: area) }
    }
    guard !new.isEmpty else { return }
    let all = cut.lostBlocks(try storage.userData(Cut.lossKey, in: area)).union(new).sorted()
    try storage.setUserData(Cut.lossKey, cut.encoded() + Writer.bytes { for index in all { $0.uint(index) } }, in: area)
  }

  /// Deletes the blocks below a node and the nodes between them. Keeps the node itself, and the higher nodes that are
  /// stored in the row of the last block.
  private func removeEntries(below node: TreeNode, in area: AreaID) throws {
    let range = FlatTree.blocks(below: node.index)
    let above = try FlatTree.nodes(ofEntry: range.upperBound - 1)
      .filter { FlatTree.depth($0) >= FlatTree.depth(node.index) }
      .compactMap { try storage.node($0, in: area) }
    try storage.deleteEntries(range, in: area)
    try storage.putNodes(above, in: area)
  }
}

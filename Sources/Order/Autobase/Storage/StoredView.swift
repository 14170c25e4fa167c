import ByteCoding
import Hypercore

/// A view core in a store: the signed log, and a draft named `batch` while the applied blocks differ from that log.
///
/// Replication may extend the signed log, so that it becomes longer than the applied state. The applied blocks are
/// those of the draft or, without a draft, the first ``shownLength`` blocks of the signed log.
final class StoredView: ViewStorage {
  static let draftName = "batch"

  let key: Fixed32
  let manifest: Manifest
  let core: Hypercore
  private var draft: Hypercore?
  /// Number of applied blocks of the signed log, while there is no draft.
  private var shownLength: UInt64

  init(_ core: Hypercore, _ manifest: Manifest) throws {
    key = core.key
    self.manifest = manifest
    self.core = core
    core.checkReads()
    shownLength = core.length
    if try core.draftNames().contains(Self.draftName) { draft = try core.session(named: Self.draftName) }
  }

  var missingRange: Range<UInt64>? {
    let (first, end) = (core.wholeLength, signedLength)
    return first < end ? first..<end : nil
  }

  var hasConflict: Bool { core.isFrozen }
  var signedLog: any ReadableLog { core }
  func show(_ length: UInt64) { if draft == nil { shownLength = length } }

  /// Whether another process has started or ended a draft, or has replaced it by one that may be just as long.
  var isStale: Bool {
    guard let names = try? core.draftNames() else { return false }
    return names.contains(Self.draftName) != (draft != nil) || draft != nil && (try? draft?.head()) == nil
  }

  /// The session that includes the tip.
  var newest: Hypercore { draft ?? core }

  var length: UInt64 { draft?.length ?? min(shownLength, core.length) }
  var signedLength: UInt64 { draft?.signedLength ?? length }

  func signature() throws -> [UInt8]? { try core.head().signature }
  func block(at index: UInt64) throws -> [UInt8] { try newest.block(at: index) }
  func node(at index: UInt64) throws -> TreeNode? { try newest.treeNode(at: index) }
  func reading<R>(_ body: () throws -> R) throws -> R { try core.reading(body) }
  func snapshot() throws -> any ReadableLog { try newest.snapshot() }

  func tree() throws -> MerkleTree {
    let session = newest
    let length = length
    return try MerkleTree(roots: session.roots(at: length), length: length, fork: 0)
  }

  func write(_ change: ViewChange) throws {
    let newLength = change.keptLength + UInt64(change.blocks.count)
    if draft == nil, change.keptLength == core.length, let signed = change.signed, signed.tree.length == newLength {
      try core.append(trusted: change.blocks, hashed: change.batch, signature: signed.signature)
      shownLength = newLength
      return
    }
    let draft = try openDraft()
    if change.keptLength < draft.length { try draft.truncate(to: change.keptLength, fork: 0) }
    try draft.append(toDraft: change.blocks, hashed: change.batch)
    guard let signed = change.signed else { return }
    let length = signed.tree.length
    if core.length > length {
      // Peers have already sent a longer signed log: only fill in the blocks that were computed locally.
      guard try core.fill(from: draft, length: length) else { return }
    } else {
      try core.commit(draft, length: length, signature: signed.signature, checked: signed.tree)
    }
    if length == newLength {
      try dropDraft()
      shownLength = length
    }
  }

  func fillPrologue(from other: any ViewStorage) throws {
    guard let other = other as? StoredView, core.length > 0, let length = manifest.prologue?.length,
      length > 0, other.length >= length
    else { return }
    try core.takePrologue(from: other.newest)
  }

  private func openDraft() throws -> Hypercore {
    if let draft { return draft }
    let length = min(shownLength, core.length)
    let opened = try core.session(named: Self.draftName)
    if length < opened.length { try opened.truncate(to: length, fork: 0) }
    draft = opened
    return opened
  }

  /// Drops the tip, and makes the first `length` blocks of the signed log the applied state.
  func reset(to length: UInt64) throws {
    try dropDraft()
    guard length <= core.length else {
      throw AutobaseError.corrupt(
        "the view log \(key) has only \(core.length) signed blocks, but should have \(length)")
    }
    shownLength = length
  }

  func dropDraft() throws {
    guard draft != nil else { return }
    try core.deleteDraft(named: Self.draftName)
    draft = nil
  }

  func userData(_ key: String) throws -> [UInt8]? { try core.userData(key) }
  func setUserData(_ key: String, _ value: [UInt8]?) throws { try core.setUserData(key, value) }
}

public import ByteCoding
public import Hypercore

/// The storage of one view core: its signed part, and the unsigned tip after it.
///
/// The engine calls it inside a transaction of its ``BaseStorage``.
public protocol ViewStorage: AnyObject, NodeReader {
  /// The core key.
  var key: Fixed32 { get }
  /// The manifest, whose hash is the key.
  var manifest: Manifest { get }
  /// Number of applied blocks, including the unsigned tip.
  var length: UInt64 { get }
  /// Number of applied blocks that are signed or fixed by the prologue.
  var signedLength: UInt64 { get }
  /// The range of applied blocks that are not all stored, after a fast-forward.
  var missingRange: Range<UInt64>? { get }
  /// Whether two conflicting signatures of the core were found. It then accepts no more data.
  var hasConflict: Bool { get }
  /// Whether another process has changed the applied blocks in a way that the lengths do not show.
  var isStale: Bool { get }
  /// Sets the number of applied blocks while there is no tip. The signed log may be longer.
  func show(_ length: UInt64)
  /// Drops the tip, and makes the first `length` blocks of the signed log the applied state.
  func reset(to length: UInt64) throws
  /// The combined signature of the signed part; nil if there is none, or if the prologue replaces it.
  func signature() throws -> [UInt8]?
  /// The stored block at `index`.
  func block(at index: UInt64) throws -> [UInt8]
  /// The tree at ``length``, with fork 0.
  func tree() throws -> MerkleTree
  /// Runs `body` so that all its reads see the same state.
  func reading<R>(_ body: () throws -> R) throws -> R
  /// The signed part of the core, as far as it is known here. It may be longer than the applied state, and blocks
  /// may be missing.
  var signedLog: any ReadableLog { get }
  /// A copy of the current log that later changes do not affect.
  func snapshot() throws -> any ReadableLog
  /// Returns a small local value, which is never sent to peers.
  func userData(_ key: String) throws -> [UInt8]?
  /// Sets a small local value, or removes it if `value` is nil.
  func setUserData(_ key: String, _ value: [UInt8]?) throws
  /// Copies missing blocks of the prologue from `other`, if it starts with the same blocks.
  func fillPrologue(from other: any ViewStorage) throws
  /// Stores a change.
  func write(_ change: ViewChange) throws
}

extension ViewStorage {
  /// Records which view of which base the core holds.
  func remember(name: String, of base: Fixed32) throws {
    if try userData(UserDataKey.referrer) != base.bytes { try setUserData(UserDataKey.referrer, base.bytes) }
    if try userData(UserDataKey.view) != Array(name.utf8) { try setUserData(UserDataKey.view, Array(name.utf8)) }
  }
}

/// The changes that one flush makes to a view core.
public struct ViewChange: Sendable {
  /// Number of blocks to keep; all later ones are dropped. Less than the signed length only if the view moves to
  /// another core next.
  public var keptLength: UInt64
  /// Blocks to append, in stored form.
  public var blocks: [[UInt8]]
  /// The change of the Merkle tree: its new nodes, and the resulting tree.
  public var batch: MerkleBatch
  /// The new signed part, if it grows: its tree and the combined signature.
  public var signed: (tree: MerkleTree, signature: [UInt8])?

  public init(
    keptLength: UInt64, blocks: [[UInt8]], batch: MerkleBatch, signed: (tree: MerkleTree, signature: [UInt8])? = nil
  ) {
    self.keptLength = keptLength
    self.blocks = blocks
    self.batch = batch
    self.signed = signed
  }
}

extension ViewStorage {
  /// Cores in memory cannot conflict.
  public var hasConflict: Bool { false }
}

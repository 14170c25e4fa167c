/// A log of blocks that can be read: a core, a draft of one, a snapshot, or plain memory.
///
/// Reading is synchronous. When a block of the log is not stored locally, ``block(at:)`` throws
/// ``LogError/blockNotAvailable(index:length:)``. The caller then fetches the block and tries again.
public protocol ReadableLog: AnyObject {
  /// Number of blocks.
  var length: UInt64 { get }
  /// Number of truncations.
  var fork: UInt64 { get }
  /// Increases whenever stored blocks may have been replaced: after a truncation, and after a rollback of a transaction
  /// that had appended. A cache of blocks is valid only while the epoch stays the same.
  var epoch: UInt64 { get }
  /// The block at `index`, counted from 0.
  ///
  /// - Throws: ``LogError/blockNotAvailable(index:length:)``, or an error of the storage.
  func block(at index: UInt64) throws -> [UInt8]
  /// A copy of the log in its current state, which later appends and truncations do not change.
  func snapshot() throws -> any ReadableLog
  /// Runs `body` in one read transaction: all reads see the same state, and many of them cost little more than one.
  func reading<R>(_ body: () throws -> R) throws -> R
}

extension ReadableLog {
  /// The fork, for logs whose changes are never rolled back.
  public var epoch: UInt64 { fork }
  /// Runs `body`.
  public func reading<R>(_ body: () throws -> R) throws -> R { try body() }
}

/// A log that can be written.
public protocol AppendableLog: ReadableLog {
  /// Appends all blocks at once and returns the new length. An empty list changes nothing.
  @discardableResult
  func append(_ blocks: [[UInt8]]) throws -> UInt64
  /// Removes the blocks from `length` on and increments the fork.
  func truncate(to length: UInt64) throws
  /// Runs `body` in a transaction, if the storage has transactions: its changes take effect together when it returns,
  /// and not at all when it throws.
  func writing<R>(_ body: () throws -> R) throws -> R
}

extension AppendableLog {
  /// Runs `body`.
  public func writing<R>(_ body: () throws -> R) throws -> R { try body() }
}

/// An error in reading a log.
public enum LogError: Error, Equatable, Sendable {
  /// The block is not stored locally, or lies beyond the end.
  case blockNotAvailable(index: UInt64, length: UInt64)
}

package import ByteCoding
import Database
package import Definitions
package import HyperDB
package import Hyperbee
package import Hypercore

/// A view at one moment, as followers read it. It makes positions, and checks them against its history.
package struct ChangeSource {
  enum Match {
    case found
    /// The view has the position's blocks, but not their signatures yet.
    case unsigned
    /// The position is beyond the signed view: either the view lags, or it has another history.
    case ahead
    /// The position is of another history, or the changes after it were compacted.
    case lost
  }

  let log: any ReadableLog
  let signedLength: UInt64
  let past: HistoryIterator.Past?
  var database: () throws -> HyperDB
  /// The definition of ``database``, if the view has one.
  package var definition: Definition?
  /// Where followers must stop for now, if before the end of the log.
  package var end: UInt64?
  private let treeHash: (UInt64) throws -> Fixed32
  /// The first digits of the database's key, if that is known.
  var key: String?
  /// Whether a signed length alone identifies a state, as in a cluster that was never restored from a backup.
  var hasOneHistory: () throws -> Bool = { false }
  /// Whether a block is known to put a record again, unchanged.
  var isRepeat: (UInt64) -> Bool = { _ in false }

  package init(
    _ log: any ReadableLog, signedLength: UInt64, past: HistoryIterator.Past?,
    treeHash: @escaping (UInt64) throws -> Fixed32, database: @escaping () throws -> HyperDB
  ) {
    (self.log, self.signedLength, self.past) = (log, min(signedLength, log.length), past)
    (self.treeHash, self.database) = (treeHash, database)
  }

  package var cut: Cut { past?.cut ?? .none }

  /// The length from which on the view is without the dropped collections that a follower has wanted; 0 if there are none.
  func endOfDrops(for filter: ChangeFilter) throws -> UInt64 {
    try (definition?.droppedCollections ?? []).filter(filter.wanted)
      .compactMap { try DatabaseView.lastLength(of: $0, in: database().bee).map { $0 + 1 } }.max() ?? 0
  }

  func state(at length: UInt64) throws -> ChangePosition.State {
    do {
      return .init(
        length: length, hash: Hex.encode(Array(try treeHash(length).bytes.prefix(ChangePosition.hashDigits / 2))))
    } catch MerkleError.missingNode {
      // After a fast-forward, the hashes come with the next block. Reading it makes the node fetch it.
      _ = try log.block(at: length)
      throw LogError.blockNotAvailable(index: length, length: log.length)
    }
  }

  func position(at length: UInt64) throws -> ChangePosition {
    var position = ChangePosition(try state(at: length), key: key)
    if length > signedLength {
      (position.unsignedHash, position.signed) = (position.signed?.hash, try state(at: signedLength))
    }
    return position
  }

  func match(_ position: ChangePosition) throws -> Match {
    // The first block has no record, so a follower at length 0 or 1 has nothing that could be wrong.
    guard position.length > 1 else { return .found }
    if max(position.length, position.snapshotEnd) < cut.start { return .lost }
    if let key, position.key ?? key != key { return .lost }
    guard let signed = position.signed else { return .found }
    let last = position.asSigned.signed ?? signed
    if last.hash == nil, try !hasOneHistory() { return .lost }
    // A compaction may have dropped the hashes that show whether this history has had that state.
    if last.length < cut.start, last.hash != nil, (try? treeHash(last.length)) == nil { return .lost }
    let isHere = try last.length <= log.length && (last.hash == nil || state(at: last.length) == last)
    if signed.length > signedLength { return isHere && last.hash != nil ? .unsigned : .ahead }
    guard isHere else { return .lost }
    // Followers can send any text, and the tree can be read only where a transaction has ended.
    let isReadable =
      try position.snapshotEnd == 0 || signed.length <= cut.state || Hyperbee(log).endsBatch(at: signed.length)
    return isReadable ? .found : .lost
  }

  /// The changes that a follower at a valid position skips: those before the cut's `start` that are no longer current
  /// at its `state`.
  ///
  /// - Parameter dropEnd: see ``endOfDrops(for:)``. A new follower's positions name this state, which tells that it is rid of
  ///   the dropped records.
  func snapshot(for position: ChangePosition, after dropEnd: UInt64) -> Cut {
    // Positions from release 0.3.0 do not say that a follower is still starting over, once it has reached the start of
    // the cut.
    let mayStartOver = position.key != nil && position.signed?.hash == nil && position.length < cut.state
    if position.length <= 1 || mayStartOver && position.snapshotEnd == 0 {
      return Cut(start: max(cut.start, dropEnd), state: max(cut.state, dropEnd))
    }
    guard position.snapshotEnd > 0, let signed = position.signed else { return .none }
    let isSkipping = position.length < position.snapshotEnd
    return Cut(start: position.snapshotEnd, state: max(signed.length, isSkipping ? cut.state : 0))
  }
}

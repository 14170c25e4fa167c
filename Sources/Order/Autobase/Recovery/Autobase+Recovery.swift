import ByteCoding
import Hypercore

/// The state of a *recovery*, which keeps a writer that may have lost the end of its own log from writing before it knows
/// where the log ends. A second entry at an index that peers already have would split the log for good
/// (docs/reference/formats/hypercore.md §12.5).
///
/// The writer downloads its own log like any other log. The writer may write again once no peer has reported a longer log
/// for a while.
struct RecoveryWatch {
  /// The time since which the peers have confirmed `length` without a break; nil while they do not confirm it.
  var since: UInt64?
  /// The length of the local log at the last check.
  var length: UInt64 = 0

  /// How long the peers must confirm the same length.
  static let milliseconds: UInt64 = 8000
}

extension Autobase {
  /// What a peer reports about the local writer's log.
  public struct LocalPeer: Sendable, Hashable {
    /// The length of the peer's copy.
    public var length: UInt64
    /// Whether the peer has reported everything it has. Until then, a length of 0 means nothing.
    public var isSynced: Bool

    public init(length: UInt64, isSynced: Bool) {
      self.length = length
      self.isSynced = isSynced
    }
  }

  /// Whether appending must wait until peers confirm where the local log ends.
  public var isRecovering: Bool { recovery != nil }

  /// Starts a recovery. Call this if the end of the local log may be lost, for example after the store was restored
  /// from a backup or lost its newest transactions. The base starts a recovery by itself when other members have seen more
  /// of the log than is stored. The store remembers the recovery until ``confirmLocalLength(_:now:)`` ends it.
  public func beginRecovery() throws {
    guard let local else { return }
    try storage.write { try local.setUserData(UserDataKey.recovering, [1]) }
    recovery = RecoveryWatch()
  }

  /// Starts a recovery if other members have seen more of the local log than is stored.
  func noticeLostTail() throws {
    guard recovery == nil, let ownLog, mayWrite, ownLog.length < evidencedLength else { return }
    try beginRecovery()
  }

  /// The length of the local log according to members' entries and the system view. Claims of other writers do not count.
  private var evidencedLength: UInt64 {
    guard let ownLog, let reader = readers[ownLog.key] else { return 0 }
    let lengthAsIndexer = indexedInfo.indexers.first { $0.key == ownLog.key }?.length ?? 0
    let lengthAsHead = indexedInfo.heads.first { $0.key == ownLog.key }?.length ?? 0
    var length = max(reader.window.offset, lengthAsIndexer, lengthAsHead)
    let isLongerLogAnnounced = reader.announcedLength > ownLog.length
    guard isLongerLogAnnounced else { return length }

    for other in readers.all {
      guard let reference = other.missing, reference.key == ownLog.key else { continue }
      // A writer whose record cannot be read is not known to be a member, and its claim counts only once the record can
      // be read. Otherwise any writer could stop the local writer by referring to an entry that never existed.
      let isMember = (try? system.isRemoved(other.key)) == false
      if isMember { length = max(length, reference.length) }
    }
    return length
  }

  /// Ends the recovery once peers have confirmed the local log's length for long enough. Call this with the reports
  /// of all peers whenever they change, and at ``recoveryDeadline``.
  ///
  /// - Returns: whether the recovery is over.
  @discardableResult
  public func confirmLocalLength(_ peers: [LocalPeer], now: UInt64) throws -> Bool {
    guard var watch = recovery, let local else { return true }
    let length = local.length
    let allPeersConfirm = peers.allSatisfy { peer in
      let hasReported = peer.length > 0 || peer.isSynced
      return hasReported && peer.length <= length
    }
    let isConfirmed = !peers.isEmpty && allPeersConfirm && mayBeWhole(local)

    if !isConfirmed {
      watch.since = nil
    } else if watch.since == nil || watch.length != length {
      watch.since = now
    }
    watch.length = length
    recovery = watch

    guard let since = watch.since, now >= since + RecoveryWatch.milliseconds else { return false }
    return try endRecovery()
  }

  /// Ends the recovery without the word of any peer, as when all peers are lost.
  ///
  /// - Returns: false if the store itself shows that the end of the local log is missing.
  package func endRecovery() throws -> Bool {
    guard isRecovering, let local else { return true }
    guard mayBeWhole(local) else { return false }
    try storage.write { try local.setUserData(UserDataKey.recovering, nil) }
    recovery = nil
    return true
  }

  /// Whether the store shows no sign that a part of the local log is missing. The check also loads the signatures that the
  /// next entry continues.
  private func mayBeWhole(_ local: any LocalLog) -> Bool {
    guard local.length >= evidencedLength else { return false }
    // The next entry cannot be written without those signatures, so after any failure the recovery goes on.
    let hasReadOwnState = (try? readOwnState()) != nil
    return hasReadOwnState && isOwnLogOrdered
  }

  /// Whether all entries of the local log have their place in the order, or lie before a signed state from which the base
  /// continued. Without those entries the next entry cannot be ordered.
  private var isOwnLogOrdered: Bool {
    guard let key = ownLog?.key else { return false }
    // A log that cannot be opened counts as not ordered, so the recovery goes on.
    guard let reader = try? openReader(key) else { return false }
    return reader.isIdle
  }

  /// When to call ``confirmLocalLength(_:now:)`` even if nothing has changed.
  public var recoveryDeadline: UInt64? { recovery?.since.map { $0 + RecoveryWatch.milliseconds } }
}

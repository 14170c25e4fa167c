import ByteCoding
import Hypercore

/// Keeps a writer that may have lost the end of its own log from writing before it knows where the log ends. A
/// second block at an index that peers already have would split the log for good (docs/reference/formats/hypercore.md §12.5).
///
/// The writer downloads its own log like any other. It may write again once no peer has reported a longer log for a
/// while.
struct RecoveryWatch {
  /// Since when no peer has had more of the local log than `length` blocks.
  var since: UInt64?
  var length: UInt64 = 0

  /// How long that must stay so.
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
  /// from a backup or lost its newest transactions. The base starts one by itself when other members have seen more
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

  /// The length of the local log according to members' nodes and the system view. Claims of other writers do not count.
  private var evidencedLength: UInt64 {
    guard let ownLog, let reader = readers[ownLog.key] else { return 0 }
    let indexed = indexedInfo.indexers.first { $0.key == ownLog.key }?.length ?? 0
    let head = indexedInfo.heads.first { $0.key == ownLog.key }?.length ?? 0
    let known = max(reader.window.offset, indexed, head)
    guard reader.announcedLength > ownLog.length else { return known }
    let told = readers.all.compactMap { other in
      other.missing?.key == ownLog.key && (try? system.isRemoved(other.key)) == false ? other.missing?.length : nil
    }
    return max(known, told.max() ?? 0)
  }

  /// Ends the recovery once peers have confirmed the local log's length for long enough. Call this with the reports
  /// of all peers whenever they change, and at ``recoveryDeadline``.
  ///
  /// - Returns: whether the recovery is over.
  @discardableResult
  public func confirmLocalLength(_ peers: [LocalPeer], now: UInt64) throws -> Bool {
    guard var watch = recovery, let local else { return true }
    let length = local.length
    let isConfirmed =
      !peers.isEmpty && peers.allSatisfy { $0.length <= length && ($0.length > 0 || $0.isSynced) } && mayBeWhole(local)
    if !isConfirmed || watch.length != length { watch.since = nil }
    watch.length = length
    if isConfirmed && watch.since == nil { watch.since = now }
    recovery = watch
    guard let since = watch.since, now >= since + RecoveryWatch.milliseconds else { return false }
    return try endRecovery()
  }

  /// Ends the recovery without the word of any peer, as when all are lost.
  ///
  /// - Returns: false if the store itself shows that the end of the local log is missing.
  package func endRecovery() throws -> Bool {
    guard isRecovering, let local else { return true }
    guard mayBeWhole(local) else { return false }
    try storage.write { try local.setUserData(UserDataKey.recovering, nil) }
    recovery = nil
    return true
  }

  private func mayBeWhole(_ local: any LocalLog) -> Bool {
    local.length >= evidencedLength && (try? readOwnState()) != nil && isOwnLogOrdered
  }

  /// Whether all nodes of the local log have their place in the order, or lie before a signed state from which the base
  /// continued. Without them the next node cannot be ordered.
  private var isOwnLogOrdered: Bool {
    guard let key = ownLog?.key else { return false }
    return (try? openReader(key))?.isIdle ?? false
  }

  /// When to call ``confirmLocalLength(_:now:)`` even if nothing has changed.
  public var recoveryDeadline: UInt64? { recovery?.since.map { $0 + RecoveryWatch.milliseconds } }
}

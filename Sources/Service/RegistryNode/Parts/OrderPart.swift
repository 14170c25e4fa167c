import Autobase
import ByteCoding
import Hypercore
import Registry

/// The part of a node that orders log entries, applies them, votes and signs. It knows of peers only by ``PeerNews``.
///
/// Its steps throw what the store and the base throw; ``NodeDriver`` decides when to take them again.
final class OrderPart {
  var onEvent: (NodeEvent) -> Void = { _ in }
  /// The latest news of peers.
  var news: () -> PeerNews = { PeerNews() }
  var counter = EntryCounter()

  private let node: RegistryNode
  private let settings: NodeDriver.Settings
  private let acknowledger: Acknowledger
  private var catchingUp = CatchingUp()
  private var countTime: UInt64?
  private var seen: SeenMembers
  private var lookupCount: UInt64 = 0
  private var changeCount: UInt64 = 0
  /// The announcements that the base has processed.
  private var hinted: (hints: Set<Autobase.Hint>, count: UInt64) = ([], 0)

  /// State that changes seldom. Changes are reported as events.
  private struct SeenMembers: Equatable {
    var isIndexer: Bool
    var isWriter: Bool
    var viewKey: Fixed32?
    /// Members that are not removed.
    var count: UInt64

    init(_ node: RegistryNode) {
      isIndexer = node.base.isIndexer
      isWriter = node.base.isWritable
      count = node.base.info.members
      viewKey = try? node.base.view(RegistryView.name).key
    }
  }

  init(_ node: RegistryNode, settings: NodeDriver.Settings, generator: any RandomNumberGenerator) {
    self.node = node
    self.settings = settings
    acknowledger = Acknowledger(node.base, settings: settings.acknowledging, generator: generator)
    seen = SeenMembers(node)
    node.base.tellsSignatures = true
  }

  // MARK: Time

  /// When ``advance(at:)`` has work to do even if nothing happens.
  var advanceTime: UInt64? {
    [node.base.fastForwardDeadline, node.base.recoveryDeadline, countTime].compactMap(\.self).min()
  }

  var voteTime: UInt64? { acknowledger.nextDeadline.map { max($0, catchingUp.nextLook) } }

  func isVoteDue(_ now: UInt64) -> Bool {
    guard let voteTime, voteTime <= now else { return false }
    return !catchingUp.postpones(missing: node.base.missingNodeCount, now: now)
  }

  /// Postpones the next vote, since more blocks will probably follow those that have just arrived.
  func bump(at now: UInt64) { acknowledger.bump(now: now) }

  // MARK: Steps

  /// Brings the base up to date.
  ///
  /// - Parameter together: runs the ordering and a vote that is due in one transaction, and says whether that succeeded.
  ///   It fails for example when a block of a view is missing. The work is then done in separate steps.
  func advance(at now: UInt64, together: (() throws -> Void) -> Bool = { _ in false }) throws {
    let before = hinted
    node.base.hear(news().company)
    let isDone = together {
      try take()
      try acknowledger.update(now: now)
      if isVoteDue(now) { try acknowledger.run(now: now) }
    }
    do {
      if !isDone {
        hinted = before
        try take()
      }
    } catch  where error is LogError || error is AutobaseError {
      // What ordering lacks may be nowhere any more. A signed state needs none of it.
      guard try fastForward(now) else { throw error }
    }
    try fastForward(now)
    // If the end of the node's log may be lost, it writes again once peers have confirmed where the log ends.
    if node.base.isRecovering { try node.base.confirmLocalLength(news().ownLog, now: now) }
  }

  func vote(at now: UInt64) throws {
    try take()
    try acknowledger.run(now: now)
  }

  /// Draws the consequences of a step, or of a commit that calls have made.
  func settle(at now: UInt64) throws {
    try acknowledger.update(now: now)
    try counter.step(node)
    countTime = counter.isCounting ? now + settings.turnMilliseconds : nil
  }

  /// Orders and applies new log entries. The commit waits for the disk only if it contains entries of this node.
  private func take() throws {
    let news = news()
    let hints = news.announcementCount == hinted.count ? news.hints.filter { !hinted.hints.contains($0) } : news.hints
    if !hints.isEmpty { try node.base.hint(hints) }
    for (writer, message) in news.signatures { node.base.hear(signatures: message, from: writer) }
    try node.base.advance()
    if !hints.isEmpty { hinted = (Set(news.hints), news.announcementCount) }
  }

  /// Jumps to a state that a quorum has signed, when it is far ahead of what is applied here.
  ///
  /// - Returns: whether it did.
  @discardableResult
  private func fastForward(_ now: UInt64) throws -> Bool {
    let base = node.base
    if let system = news().system, system.length > base.length { base.noteRemoteLength(of: system.key, system.length) }
    let (length, count) = (base.length, base.fastForwardCount)
    // The jump is stored even if ordering the entries after it fails.
    defer { if base.fastForwardCount != count { onEvent(.fastForward(from: length, to: base.length)) } }
    return try base.fastForward(now: now)
  }

  // MARK: Results

  /// Reports what has changed about the node's standing.
  ///
  /// - Returns: what the base needs of peers now.
  func report() -> Needs {
    let (before, base) = (seen, node.base)
    seen = SeenMembers(node)
    if seen.isWriter != before.isWriter || seen.count != before.count { changeCount += 1 }
    if seen.isWriter != before.isWriter { onEvent(seen.isWriter ? .becameWriter : .ceasedToBeWriter) }
    if seen.viewKey != before.viewKey { onEvent(.viewMoved) }
    if seen.isIndexer != before.isIndexer { onEvent(seen.isIndexer ? .becameIndexer : .ceasedToBeIndexer) }
    // The base has missed announcements during a fast-forward.
    if base.takeLookupRequest() { lookupCount += 1 }
    let blocks = base.unreadBlocks.map { FetchedBlock(core: $0.core, index: $0.index) }
    return Needs(
      cores: base.wantedCores, blocks: blocks, lookupCount: lookupCount, changeCount: changeCount,
      signatures: base.toldSignatures)
  }
}

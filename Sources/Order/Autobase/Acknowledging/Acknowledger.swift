import Hypercore

/// Lets an indexer acknowledge the entries of other writers, at random times (docs/reference/formats/autobase.md §10.2–10.3).
///
/// The rules for answering can leave values open for good: after a burst of writes by several indexers, each may
/// have seen all votes of the others. No vote is then missing by the rules, yet no majority has confirmed the
/// oldest value, and every indexer stays silent until a new value is written. So an indexer that finds nothing to
/// answer several times in a row, while values are open and nothing changes, votes anyway if the others lack any
/// vote of its own. Entries without a value are always allowed, so other implementations accept this one. If it does
/// not help, for example because a majority is offline, the number of checks before the next attempt doubles.
///
/// Call ``update(now:)`` after every use of the base, ``bump(now:)`` after storing blocks of other writers, and
/// ``run(now:)`` when ``nextDeadline`` has come.
public final class Acknowledger {
  /// The base whose entries are acknowledged.
  public let base: Autobase
  /// The timer that schedules the checks.
  public private(set) var timer: AckTimer
  private var generator: AnyGenerator
  /// The base's count of changes, the length of the local log, and the number of indexers, as last observed.
  private var seenChanges: UInt64
  private var seenLength: UInt64
  private var seenIndexers: Int
  private var silence = Silence()
  /// The indexed length when the local writer last answered.
  private var answeredLength: UInt64 = 0

  /// Counts checks that found nothing to answer although values are open.
  private struct Silence {
    /// Number of such checks in a row.
    var checkCount: UInt64 = 0
    /// Number of checks after which to vote anyway.
    var limit = Self.firstLimit
    /// The indexed length and the number of open values at the last check.
    var indexedLength: UInt64 = 0
    var openValues = 0

    static let firstLimit: UInt64 = 2
    static let lastLimit: UInt64 = 1 << 13

    /// Starts counting again when the indexed length or the open values changed.
    mutating func note(_ length: UInt64, _ count: Int) {
      guard length != indexedLength || count != openValues else { return }
      self = Silence(indexedLength: length, openValues: count)
    }
  }

  /// Creates an acknowledger for a base.
  ///
  /// - Parameter generator: the source of the random delays.
  public init(
    _ base: Autobase, settings: AckTimer.Settings = AckTimer.Settings(), generator: any RandomNumberGenerator
  ) {
    self.base = base
    var generator = AnyGenerator(base: generator)
    timer = AckTimer(settings, using: &generator)
    self.generator = generator
    seenChanges = base.changeCount
    seenLength = base.local?.length ?? 0
    seenIndexers = base.activeIndexerCount
  }

  /// When to call ``run(now:)`` next; nil while nothing is scheduled.
  public var nextDeadline: UInt64? { timer.nextDeadline }

  /// Postpones the next check after blocks of other writers were stored: more will probably follow.
  public func bump(now: UInt64) { timer.bump(now: now, using: &generator) }

  /// Starts anew after a ``Lockstep`` has taken the place of the checks.
  package func resume(now: UInt64) { timer.forgetFruitless(now: now, using: &generator) }

  /// Starts the checks anew after a rest of a ``VotePacer``. Each indexer has a check that is overdue then, and all would
  /// answer together instead of in their turns.
  package func restart(now: UInt64) {
    silence.checkCount = 0
    observe(now)
    timer.restart(now: now, using: &generator)
  }

  /// Takes note of changes in the base since the last call. A new indexer appends its first entry at once, and so
  /// does one that has moved to another system core.
  ///
  /// - Returns: whether the local writer appended something.
  @discardableResult
  public func update(now: UInt64) throws -> Bool {
    observe(now)
    let cannotWait = base.isPendingIndexer || base.owesLinkToNewCore
    guard cannotWait, base.needsAck() else { return false }
    let isAppended = try base.acknowledge()
    observe(now)
    return isAppended
  }

  /// Runs the step that is due, if any.
  ///
  /// - Returns: whether the local writer appended something.
  @discardableResult
  public func run(now: UInt64) throws -> Bool {
    var isAppended = false
    if timer.due(now: now) == .advance {
      try base.advance()
      isAppended = try update(now: now)
      timer.jitter(now: now, using: &generator)
    }
    // An answer that is known to be missing is due without a further delay.
    guard timer.due(now: now) == .answer else { return isAppended }
    do {
      let isAnswered = try answer(now)
      endCheck(isAnswered: isAnswered, now)
      return isAppended || isAnswered
    } catch {
      // A vote can make the base apply entries again. The caller then asks its program and repeats this call, and the
      // program's answers serve only that repetition. So the vote must stay due.
      if !(error is ApplyPending) { endCheck(isAnswered: false, now) }
      throw error
    }
  }

  private func endCheck(isAnswered: Bool, _ now: UInt64) {
    observe(now)
    timer.didAcknowledge(now: now, indexers: base.activeIndexerCount, isAnswered: isAnswered, using: &generator)
  }

  /// Votes if the rules ask for it, or if too many checks in a row have found values open and no vote missing.
  private func answer(_ now: UInt64) throws -> Bool {
    if try base.acknowledge() {
      silence.checkCount = 0
      timer.answered(hasProgress: base.indexedLength != answeredLength, now: now)
      answeredLength = base.indexedLength
      return true
    }
    silence.note(base.indexedLength, base.openValueCount)
    guard silence.openValues > 0, base.isIndexer else { return false }
    silence.checkCount += 1
    guard silence.checkCount > silence.limit else { return false }
    let hasVoted = try base.acknowledge(isStalled: true)
    silence.checkCount = 0
    silence.limit = min(silence.limit * 2, Silence.lastLimit)
    return hasVoted
  }

  /// Tells the timer what has changed in the base, and what a check would find.
  private func observe(_ now: UInt64) {
    guard base.isIndexer || base.isPendingIndexer else {
      timer.stop()
      return
    }
    let changes = base.changeCount
    let length = base.local?.length ?? 0
    let indexers = base.activeIndexerCount
    timer.start(
      now: now, indexers: indexers, unindexed: base.length - min(base.indexedLength, base.length), using: &generator)
    if indexers != seenIndexers { timer.setIndexers(indexers, now: now, using: &generator) }
    if changes != seenChanges || length != seenLength {
      silence.checkCount = 0
      timer.advanced(
        isAppended: length != seenLength, isBehind: base.isIndexerBehind, now: now, using: &generator)
    }
    seenChanges = changes
    seenLength = length
    seenIndexers = indexers
    timer.setNeed(need, now: now, using: &generator)
  }

  private var need: AckTimer.Need {
    if base.needsPromptAck() { return .own(turn: base.answerTurn) }
    if base.owesSignatures { return .own(turn: base.answerTurn + Self.lateTurnCount) }
    return base.hasOpenValues ? .others : .none
  }

  /// How many turns an entry waits that would only carry signatures which the connected nodes have heard already. The next
  /// value or vote may take those signatures along.
  private static let lateTurnCount = 4
}

/// Wraps an existential generator, so that it can be passed to generic functions.
private struct AnyGenerator: RandomNumberGenerator {
  var base: any RandomNumberGenerator
  mutating func next() -> UInt64 { base.next() }
}

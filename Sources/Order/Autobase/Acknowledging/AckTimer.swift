/// Decides when an indexer should check whether it has something to acknowledge (docs/reference/formats/autobase.md §10.3). A
/// state machine: the caller passes in the time and asks for the next deadline.
///
/// Two indexers that always answer at the same moment create concurrent branches again and again and never
/// converge. So every delay is random: `r(n)` is a random number in `n ..< 2n`.
///
/// * Incoming blocks postpone the next check to `r(interval)` from then, but for no longer than `r(limit)` in total.
/// * After `r(indexers × threshold)` rounds that changed something without a local append, the next check
///   comes within a third of the interval.
/// * While an answer is known to be missing, indexers take turns: the first checks at once, the next after half an
///   interval, and so on, each delayed by up to another half at random. After an answer, the turn passes to the
///   indexer that follows its writer. A value becomes final after a few answers instead of a few intervals, and
///   indexers that know the same nodes do not answer together. Two answers of one indexer are at least a twelfth of
///   the interval apart.
/// * While no value is open, there is at most one check a second.
/// * Indexers that answer faster than blocks travel also create concurrent branches without end. So after a few
///   answers in a row that got nothing indexed, each further one doubles the interval, up to a limit; progress
///   reduces it again.
/// * A check that is due waits once more, for less than a third of the interval, so that indexers woken by the same
///   event do not answer together.
public struct AckTimer: Sendable {
  /// How often to check.
  public struct Settings: Sendable, Hashable {
    /// Base delay before a check, in milliseconds; 0 disables the timer.
    public var intervalMilliseconds: UInt64
    /// Rounds per indexer that change something before a check becomes urgent; 0 for no limit.
    public var threshold: UInt64
    /// Roughly how long incoming blocks may postpone a check.
    public var limitMilliseconds: UInt64
    /// Upper limit for the interval, which grows while answers get nothing indexed.
    public var maximumIntervalMilliseconds: UInt64 = 10_000

    /// Creates settings. The defaults are those of the reference.
    public init(intervalMilliseconds: UInt64 = 10_000, threshold: UInt64 = 4, limitMilliseconds: UInt64 = 120_000) {
      self.intervalMilliseconds = intervalMilliseconds
      self.threshold = threshold
      self.limitMilliseconds = limitMilliseconds
    }
  }

  /// What a check would find, as far as is known here.
  public enum Need: Sendable, Hashable {
    /// No value is open.
    case none
    /// Values are open, and other indexers have to answer.
    case others
    /// The local writer has to answer, after `turn` other indexers.
    case own(turn: Int)
  }

  /// What the caller has to do.
  public enum Step: Sendable, Hashable {
    /// Bring the base up to date, then call ``jitter(now:using:)``.
    case advance
    /// Append an ack if it helps, then call ``didAcknowledge(now:indexers:isAnswered:using:)``.
    case answer
  }

  /// The settings that the timer was created with.
  public let settings: Settings
  /// Rounds that changed something since the last append or check.
  public private(set) var ticks: UInt64 = 0
  /// Number of such rounds after which a check becomes urgent.
  public private(set) var tickLimit: UInt64
  /// Answers that got nothing indexed; progress halves the number.
  private var fruitless = 0
  private var need = Need.others
  private var state = State.stopped
  /// When the current series of postponements began.
  private var start: UInt64?
  /// How long incoming blocks may postpone a check, drawn once.
  private let limit: UInt64
  /// When the local writer last answered.
  private var answerTime: UInt64?
  /// Whether the current check is for an answer that is known to be missing.
  private var looksForOwn = false
  /// When the local writer may try again, after it could not give a missing answer. The time is kept apart from
  /// `need`, which may change with every block that arrives meanwhile.
  private var restUntil: UInt64 = 0

  private enum State: Sendable {
    case stopped
    /// The next check is scheduled. Incoming blocks cannot postpone an urgent one.
    case waiting(until: UInt64, isUrgent: Bool)
    /// The base was brought up to date, and the answer is scheduled.
    case answering(at: UInt64)
  }

  public init(_ settings: Settings, using generator: inout some RandomNumberGenerator) {
    self.settings = settings
    limit = Self.random(settings.limitMilliseconds, &generator)
    tickLimit = settings.threshold
  }

  /// When to call ``due(now:)`` next; nil while the timer is stopped.
  public var nextDeadline: UInt64? {
    switch state {
    case .stopped: nil
    case .waiting(let deadline, _), .answering(let deadline): deadline
    }
  }

  /// Whether the timer is running.
  public var isRunning: Bool { nextDeadline != nil }

  /// The step that is due at `now`, if any.
  public func due(now: UInt64) -> Step? {
    switch state {
    case .waiting(let deadline, _) where deadline <= now: .advance
    case .answering(let deadline) where deadline <= now: .answer
    default: nil
    }
  }

  /// Starts the timer, unless it is already running or its interval is 0.
  ///
  /// - Parameter unindexed: number of system blocks that are not indexed. Many of them make a check urgent, since
  ///   other nodes are probably waiting.
  public mutating func start(
    now: UInt64, indexers: Int, unindexed: UInt64, using generator: inout some RandomNumberGenerator
  ) {
    guard settings.intervalMilliseconds > 0, !isRunning else { return }
    setTickLimit(indexers, &generator)
    if unindexed > tickLimit { ticks = tickLimit }
    schedule(now, &generator)
  }

  /// Stops the timer and forgets the rounds it counted.
  public mutating func stop() {
    state = .stopped
    start = nil
    ticks = 0
  }

  /// Postpones the check because blocks of other writers arrived.
  public mutating func bump(now: UInt64, using generator: inout some RandomNumberGenerator) {
    guard case .waiting(_, isUrgent: false) = state else { return }
    if let start, now > start, now - start > limit { return }
    schedule(now, &generator)
  }

  /// Counts a round that changed something.
  ///
  /// - Parameters:
  ///   - isAppended: whether the local writer appended something.
  ///   - isBehind: whether an indexer has blocks that are known but not ordered yet. The check is not urgent then.
  public mutating func advanced(
    isAppended: Bool, isBehind: Bool, now: UInt64, using generator: inout some RandomNumberGenerator
  ) {
    if isAppended {
      ticks = 0
      relax(now, &generator)
    } else {
      ticks += 1
    }
    let isOverdue = tickLimit > 0 && ticks >= tickLimit
    guard isOverdue, !isBehind, case .waiting(_, isUrgent: false) = state else { return }
    state = .waiting(until: now + jitter(&generator), isUrgent: true)
  }

  /// Tells the timer what a check would find, and reschedules if that changed.
  public mutating func setNeed(_ new: Need, now: UInt64, using generator: inout some RandomNumberGenerator) {
    guard new != need else { return }
    need = new
    guard case .waiting(_, isUrgent: false) = state else { return }
    schedule(now, &generator)
  }

  /// Tells the timer that the number of indexers changed.
  public mutating func setIndexers(_ count: Int, now: UInt64, using generator: inout some RandomNumberGenerator) {
    setTickLimit(count, &generator)
    relax(now, &generator)
  }

  /// Records an answer of the local writer.
  ///
  /// - Parameter hasProgress: whether more is indexed than at the previous answer.
  public mutating func answered(hasProgress: Bool, now: UInt64) {
    answerTime = now
    fruitless = hasProgress ? fruitless / 2 : min(fruitless + 1, Self.patience + Self.mostDoublings)
  }

  /// Returns to the interval of the settings.
  mutating func forgetFruitless(now: UInt64, using generator: inout some RandomNumberGenerator) {
    fruitless = 0
    restUntil = 0
    if isRunning { schedule(now, &generator) }
  }

  /// Schedules the next check as if its cause had only just arisen.
  mutating func restart(now: UInt64, using generator: inout some RandomNumberGenerator) {
    guard isRunning else { return }
    ticks = 0
    start = nil
    schedule(now, &generator)
  }

  /// Shortest interval between checks while no value is open.
  private static let restMilliseconds: UInt64 = 1_000

  /// Answers in a row that may get nothing indexed before the interval grows: a value takes two rounds.
  private static let patience = 3
  private static let mostDoublings = 12

  /// The base delay, including its growth after fruitless answers.
  var intervalMilliseconds: UInt64 {
    let doublings = UInt64(max(fruitless - Self.patience, 0))
    let interval = settings.intervalMilliseconds
    return max(interval, min(interval << doublings, settings.maximumIntervalMilliseconds))
  }

  /// Adds a short random delay between bringing the base up to date and answering.
  public mutating func jitter(now: UInt64, using generator: inout some RandomNumberGenerator) {
    guard case .waiting = state else { return }
    // The delay before a check that is known to find something was already random.
    if case .own = need {
      looksForOwn = true
      state = .answering(at: now)
    } else {
      looksForOwn = false
      state = .answering(at: now + jitter(&generator))
    }
  }

  /// Ends a check and schedules the next one.
  ///
  /// - Parameter isAnswered: whether the local writer answered. If it had to and could not, trying again at once is
  ///   pointless.
  public mutating func didAcknowledge(
    now: UInt64, indexers: Int, isAnswered: Bool, using generator: inout some RandomNumberGenerator
  ) {
    setTickLimit(indexers, &generator)
    guard isRunning else { return }
    start = nil
    let isOwn = if case .own = need { true } else { false }
    let hasMissedAnswer = !isAnswered && (isOwn || looksForOwn)
    if hasMissedAnswer { restUntil = now + Self.random(intervalMilliseconds, &generator) }
    if !isAnswered, isOwn {
      start = now
      state = .waiting(until: restUntil, isUrgent: false)
    } else {
      schedule(now, &generator)
    }
  }

  /// Replaces an urgent check by a normal one.
  private mutating func relax(_ now: UInt64, _ generator: inout some RandomNumberGenerator) {
    guard case .waiting(_, isUrgent: true) = state else { return }
    schedule(now, &generator)
  }

  private mutating func setTickLimit(_ indexers: Int, _ generator: inout some RandomNumberGenerator) {
    guard settings.threshold > 0 else { return }
    ticks = 0
    tickLimit = Self.random(UInt64(max(indexers, 1)) * settings.threshold, &generator)
  }

  private mutating func schedule(_ now: UInt64, _ generator: inout some RandomNumberGenerator) {
    if start == nil { start = now }
    let delay =
      switch need {
      case .own(let turn): self.delay(turn: turn, now, &generator)
      case .others: Self.random(intervalMilliseconds, &generator)
      case .none: Self.random(max(intervalMilliseconds, Self.restMilliseconds), &generator)
      }
    state = .waiting(until: now + delay, isUrgent: false)
  }

  /// The delay of an answer that is known to be missing: the slot of its turn, unless the last attempt was too recent.
  private func delay(turn: Int, _ now: UInt64, _ generator: inout some RandomNumberGenerator) -> UInt64 {
    let half = max(intervalMilliseconds / 2, 1)
    let slot = turn == 0 ? 0 : UInt64(turn) * half + .random(in: 0..<half, using: &generator)
    let earliest = max(restUntil, answerTime.map { $0 + intervalMilliseconds / 12 } ?? 0)
    return max(slot, earliest > now ? earliest - now : 0)
  }

  private static func random(_ n: UInt64, _ generator: inout some RandomNumberGenerator) -> UInt64 {
    n == 0 ? 0 : UInt64.random(in: n..<2 * n, using: &generator)
  }

  private func jitter(_ generator: inout some RandomNumberGenerator) -> UInt64 {
    UInt64.random(in: 0..<max(intervalMilliseconds / 3, 1), using: &generator)
  }
}

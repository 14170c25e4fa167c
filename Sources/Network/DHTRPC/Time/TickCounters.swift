/// Counts the ticks that regular tasks of a node depend on (docs/reference/formats/dht.md §9).
struct TickCounters: Sendable {
  /// The number of this tick. It begins anywhere, so that nodes that start together do not ask together.
  private(set) var number: Int
  /// When the next tick is; nil while the node does not take part.
  private(set) var next: UInt64?
  private var untilRefresh: Int
  private var untilCheck: Int
  private var hintCount = 0

  static let milliseconds: UInt64 = 5000
  /// A tick that is later than this means that the machine slept.
  static let longestDelay: UInt64 = 15_000
  /// Without a search for 5 minutes the table needs one.
  static let refresh = 60
  /// After 20 minutes a node sees whether it can become persistent, then every hour.
  static let stable = 240
  static let stableAgain = 720
  /// A node of the table is old after 30 minutes, and was heard just now for a minute.
  static let old = 360
  static let recent = 12
  /// Most hints in a tick.
  static let hintLimit = 50

  init(using generator: inout some RandomNumberGenerator) {
    number = Int.random(in: 0..<100, using: &generator)
    untilRefresh = Int.random(in: Self.refresh / 2...Self.refresh, using: &generator)
    untilCheck = Int.random(in: Self.stable / 2...Self.stable, using: &generator)
  }

  mutating func start(at now: UInt64) { next = now + Self.milliseconds }
  mutating func stop() { next = nil }

  /// Begins a tick. Returns false when the machine slept before it; then everything in the table counts as old.
  mutating func advance(to now: UInt64) -> Bool {
    let isLate = now > (next ?? now) + Self.longestDelay
    next = now + Self.milliseconds
    hintCount = 0
    number += 1
    if isLate {
      number += 2 * Self.old
      // Pings follow in two ticks, and a search in the next one: the network may need a moment to wake up, too.
      number += 6 - number % 8
      untilRefresh = 1
      untilCheck = Self.stableAgain
    }
    return !isLate
  }

  /// Whether the table needs a search.
  mutating func isRefreshDue() -> Bool {
    untilRefresh -= 1
    return untilRefresh <= 0
  }

  mutating func searched() { untilRefresh = Self.refresh }

  /// Whether it is time to see whether the node can become persistent.
  mutating func isCheckDue() -> Bool {
    untilCheck -= 1
    guard untilCheck <= 0 else { return false }
    untilCheck = Self.stableAgain
    return true
  }

  /// Whether one more hint may be sent in this tick.
  mutating func mayHint() -> Bool {
    hintCount += 1
    return hintCount <= Self.hintLimit
  }
}

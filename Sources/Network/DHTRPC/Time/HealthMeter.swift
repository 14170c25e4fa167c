/// Judges from the answers of each tick whether the network works (docs/reference/formats/dht.md §9).
struct HealthMeter: Sendable {
  private(set) var health = DHTHealth.online
  private var answers = 0
  private var misses = 0
  private var tickCount = 0
  /// For how many ticks it was not as ``health`` says.
  private var differingCount = 0

  /// A tick with fewer answers and misses tells nothing.
  static let minimum = 4
  /// A verdict holds until so many ticks in a row say something else.
  static let patience = 4

  mutating func answered() { answers += 1 }
  mutating func missed() { misses += 1 }

  /// Ends a tick. Returns whether ``health`` has changed.
  mutating func tick() -> Bool {
    defer { (answers, misses) = (0, 0) }
    tickCount += 1
    let before = health
    if health == .offline {
      if answers > 0 { health = .online }
    } else if answers + misses >= Self.minimum, tickCount >= Self.patience {
      let isBad = misses > answers
      differingCount = isBad == (health == .degraded) ? 0 : differingCount + 1
      if answers == 0 {
        health = .offline
      } else if differingCount >= Self.patience {
        health = isBad ? .degraded : .online
      }
    }
    if health != before { differingCount = 0 }
    return health != before
  }
}

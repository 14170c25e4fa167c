/// A table that forgets what was not set again for a while, and the older half of it when it is full.
///
/// It has two generations. After `period`, or when the younger one is full, the older one is dropped and a new one
/// begins. So a value stays for one to two periods, and no timer and no time of its own is needed for each.
struct AgingTable<Key: Hashable & Sendable, Value: Sendable>: Sendable {
  /// The most values in a generation.
  let capacity: Int
  private var young: [Key: Value] = [:]
  private var old: [Key: Value] = [:]
  private var clock: GenerationClock

  init(capacity: Int, period: UInt64) {
    self.capacity = capacity
    clock = GenerationClock(period: period)
  }

  subscript(key: Key) -> Value? { young[key] ?? old[key] }

  mutating func set(_ value: Value, for key: Key, now: UInt64) {
    advance(to: now)
    if young.count >= capacity, young[key] == nil { turn(at: now) }
    old[key] = nil
    young[key] = value
  }

  mutating func remove(_ key: Key) {
    young[key] = nil
    old[key] = nil
  }

  mutating func advance(to now: UInt64) {
    for _ in 0..<clock.turns(at: now) { turn(at: now) }
  }

  private mutating func turn(at now: UInt64) {
    old = young
    young = [:]
    clock.start = now
  }
}

/// Says when a new generation begins.
struct GenerationClock: Sendable {
  let period: UInt64
  var start: UInt64 = 0

  init(period: UInt64) { self.period = period }

  /// How many generations are over: at most 2, since no more than that are kept.
  func turns(at now: UInt64) -> Int { now < start + period ? 0 : now < start + 2 * period ? 1 : 2 }
}

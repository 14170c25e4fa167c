/// Keeps a node from flapping between failure and recovery, as on a disk that has room only for small commits. A store
/// that fails again soon after a recovery must work for a while before it counts as healthy.
struct FlapDamper {
  private static let dampingMilliseconds: UInt64 = 3_000

  var now: UInt64 = 0
  /// Until when recoveries are ignored; nil unless the store is flapping.
  private(set) var dampingEnd: UInt64?
  /// Until when a new failure counts as flapping.
  private var flapWindowEnd: UInt64 = 0

  mutating func failed() { if dampingEnd != nil || now < flapWindowEnd { dampingEnd = now + Self.dampingMilliseconds } }

  /// - Returns: whether a step that has worked ends the failure.
  mutating func recover() -> Bool {
    if dampingEnd == nil { flapWindowEnd = now + Self.dampingMilliseconds }
    return dampingEnd == nil
  }

  /// - Returns: whether the period in which recoveries are ignored has just ended.
  mutating func expire(at now: UInt64) -> Bool {
    self.now = now
    return dampingEnd ?? .max <= now && dampingEnd.take() != nil
  }
}

/// Keeps a node from reporting failure and recovery in turn, as on a disk that has room only for small commits: a store that
/// fails again soon after it has recovered must work for a while before it counts as sound.
struct FlapDamper {
  private static let calmMilliseconds: UInt64 = 3_000

  var now: UInt64 = 0
  /// Until when no recovery counts.
  private(set) var calmTime: UInt64?
  /// Until when a failure is a relapse.
  private var probationTime: UInt64 = 0

  mutating func failed() { if calmTime != nil || now < probationTime { calmTime = now + Self.calmMilliseconds } }

  /// - Returns: whether a step that has worked ends the failure.
  mutating func recover() -> Bool {
    if calmTime == nil { probationTime = now + Self.calmMilliseconds }
    return calmTime == nil
  }

  /// - Returns: whether the wait has just ended.
  mutating func expire(at now: UInt64) -> Bool {
    self.now = now
    return calmTime ?? .max <= now && calmTime.take() != nil
  }
}

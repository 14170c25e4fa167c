public import ByteCoding

/// Limits what each host may cost this node, in constant memory.
///
/// Each host has a budget that fills up again over time. Hosts share a fixed number of budgets; which ones share
/// depends on a random key, so an attacker cannot choose whose budget to use up.
public struct SourceLimiter: Sendable {
  private var budgets: [Budget] = []
  private let perSecond: UInt64
  private let burst: UInt64
  private let key: UInt32

  private struct Budget: Sendable {
    var spent: UInt32 = 0
    var time: UInt32 = 0
  }

  private static let bits = 10

  /// Makes a limiter.
  ///
  /// - Parameters:
  ///   - perSecond: the budget of a host per second, in any unit.
  ///   - burst: the most it may spend at once after a pause.
  ///   - key: a random number.
  public init(perSecond: Int, burst: Int, key: UInt32) {
    precondition(perSecond > 0 && burst > 0, "a limit is above 0")
    self.perSecond = UInt64(perSecond)
    self.burst = min(UInt64(burst), 1 << 31)
    self.key = key
  }

  /// Takes `cost` from the budget of a host. Returns false, and takes nothing, when that much is not left.
  public mutating func spend(_ cost: Int, host: IPv4Address, now: UInt64) -> Bool {
    if budgets.isEmpty { budgets = Array(repeating: Budget(), count: 1 << Self.bits) }
    let index = Int(((host.bits ^ key) &* 0x9e37_79b1) >> (32 - Self.bits))
    var (spent, time) = (UInt64(budgets[index].spent), budgets[index].time)
    // 32 bits count 49 days. A budget that rested exactly that long is taken for one in use, which does no harm.
    let regained = UInt64(UInt32(truncatingIfNeeded: now) &- time) * perSecond / 1000
    if regained >= spent {
      (spent, time) = (0, UInt32(truncatingIfNeeded: now))
    } else {
      // The rest of a unit counts the next time.
      (spent, time) = (spent - regained, time &+ UInt32(regained * 1000 / perSecond))
    }
    let isAllowed = spent + UInt64(max(cost, 0)) <= burst
    budgets[index] = Budget(spent: UInt32(isAllowed ? spent + UInt64(max(cost, 0)) : spent), time: time)
    return isAllowed
  }
}

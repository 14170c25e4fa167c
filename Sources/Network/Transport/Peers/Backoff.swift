import Basics

/// Exponential back-off with jitter: the wait before the next attempt doubles after each failure, up to a limit. The
/// jitter keeps nodes that lost the same peer from all reconnecting at the same moment.
public struct Backoff: Hashable, Sendable {
  /// The wait after the first failure, in milliseconds.
  public let firstMilliseconds: UInt64
  /// The longest wait, in milliseconds.
  public let limitMilliseconds: UInt64
  /// Failures since the last success.
  public private(set) var failureCount = 0

  /// Waits from 1 s to 30 s by default.
  public init(firstMilliseconds: UInt64 = 1_000, limitMilliseconds: UInt64 = 30_000) {
    self.firstMilliseconds = firstMilliseconds
    self.limitMilliseconds = limitMilliseconds
  }

  /// The wait after this many failures. Even the first attempt waits a little, so that nodes that start together do not
  /// all connect to each other at the same moment.
  func wait(afterFailures count: Int) -> ClosedRange<UInt64> {
    guard count > 0 else { return 0...firstMilliseconds / 4 }
    let full = min(limitMilliseconds, firstMilliseconds << UInt64(min(count - 1, 32)))
    return full / 2...full
  }

  /// Counts a failure.
  ///
  /// - Returns: the wait in milliseconds, a random time between half of the full wait and the full wait.
  public mutating func fail(using generator: inout some RandomNumberGenerator) -> UInt64 {
    failureCount += 1
    return UInt64.random(in: wait(afterFailures: failureCount), using: &generator)
  }

  /// Forgets the failures, after a success.
  public mutating func reset() { failureCount = 0 }
}

extension Backoff {
  /// The usual pauses, under `TimeScale`.
  package static var scaled: Self {
    let usual = Self()
    return Self(
      firstMilliseconds: TimeScale.scaled(usual.firstMilliseconds),
      limitMilliseconds: TimeScale.scaled(usual.limitMilliseconds))
  }
}

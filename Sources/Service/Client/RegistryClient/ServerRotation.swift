/// Chooses the server to call: one stays in use until it fails, then the next in the list follows.
///
/// Source: docs/reference/formats/wire.md §12.4.
package struct ServerRotation: Sendable {
  package private(set) var current: Int
  /// Failures since the last answer.
  package private(set) var failureCount = 0
  /// The failures since the last answer that were not timeouts.
  package private(set) var hardFailureCount = 0

  private let count: Int
  private var excluded: Set<Int> = []
  private var tried: Set<Int> = []

  package init(count: Int, startingAt start: Int) {
    precondition(0..<count ~= start, "a rotation starts at one of its servers")
    self.count = count
    current = start
  }

  package var isExhausted: Bool { excluded.count == count }

  package mutating func answered() {
    (failureCount, hardFailureCount) = (0, 0)
    tried = []
  }

  /// Notes that the current server failed, and moves on to the next.
  ///
  /// - Parameter isFinal: whether never to call the failed server again.
  package mutating func failed(isFinal: Bool, isTimeout: Bool = false) {
    failureCount += 1
    if !isTimeout { hardFailureCount += 1 }
    tried.insert(current)
    if isFinal { excluded.insert(current) }
    guard !isExhausted else { return }
    repeat { current = (current + 1) % count } while excluded.contains(current)
  }

  /// How long to wait before calling the current server, in milliseconds: 0 if it has not failed since the last
  /// answer. Otherwise the time doubles with each failure from 100 ms to 2 s, and is shortened by a random amount of
  /// up to half.
  package func delayMilliseconds(using generator: inout some RandomNumberGenerator) -> UInt64 {
    guard tried.contains(current) else { return 0 }
    let longest = min(UInt64(100) << UInt64(min(failureCount - 1, 10)), 2_000)
    return UInt64.random(in: longest / 2...longest, using: &generator)
  }
}

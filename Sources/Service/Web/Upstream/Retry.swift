import Basics
import Glibc

/// How long a request to the upstream is repeated while nothing arrives. Times are in milliseconds.
package struct Retry: Sendable {
  package static let never = Retry(outage: 0, limit: 0)
  /// For an answer that a client awaits for ten seconds at most.
  package static let brief = Retry(outage: 2_000, limit: 7_000)
  /// Outlasts the 23 seconds for which the Python client retries, and two periods of the public hub's rate limits.
  package static let patient = Retry(outage: 25_000, limit: 660_000, attemptCount: 3)

  private static let start = ContinuousClock.now
  /// Monotonic time.
  package static var now: UInt64 { UInt64(start.duration(to: .now) / .milliseconds(1)) }

  /// The times for an outage, and for a rate limit.
  package let outage, limit: UInt64
  /// The least number of attempts, since one silent connection can take all the time.
  private let attemptCount: Int
  /// For a node's downloads. Clients wait, so a silent connection is replaced early. And giving up would lose what has
  /// arrived, so an outage then gets the time of a limit.
  package var isForClients = false
  /// Called before each pause. Throwing cancels the request.
  package var onPause: @Sendable (UpstreamFailure, _ milliseconds: UInt64) throws -> Void = { _, _ in }

  /// A slow link does not make clients more patient, so the time scale only shortens the wait.
  private init(outage: UInt64, limit: UInt64, attemptCount: Int = 1) {
    (self.outage, self.limit, self.attemptCount) = (min(outage, TimeScale.scaled(outage)), limit, attemptCount)
  }

  /// - Parameter progress: how much has arrived. The times start again whenever it grows.
  func run<R>(progress: () -> UInt64 = { 0 }, _ attempt: () throws -> R) throws -> R {
    var (arrived, limitEnd, outageStart, count) = (UInt64?.none, UInt64(0), UInt64(0), 0)
    while true {
      do { return try attempt() } catch let failure as UpstreamFailure where failure.isTemporary {
        let now = Self.now
        if exchange(&arrived, with: progress()) != arrived { (limitEnd, outageStart, count) = (now + limit, now, 0) }
        count += 1
        let pause: UInt64
        if case .limited(let seconds) = failure {
          pause = seconds * 1_000
          guard now + pause <= limitEnd else { throw failure }
          outageStart = now + pause
        } else {
          let end = outageStart + (isForClients && arrived != 0 ? limit : outage)
          guard now < end || count < attemptCount else { throw failure }
          pause = min(max(now - min(now, outageStart), 250), 4_000, end - min(end, now))
        }
        try onPause(failure, pause)
        while case let time = Self.now, time < now + pause { poll(nil, 0, Int32(now + pause - time)) }
      }
    }
  }
}

/// Whether a proxy has chosen this node for the requests of uploads.
///
/// An upload must stay at one node, and a proxy does not remember which one it has used. So it marks its requests with
/// `X-Sticky`, and finds that node again by `/ready?sticky`. A node fails that check until it gets such a request, and
/// again once it has passed none for so long that the proxy may have chosen another.
package struct ProxyChoice: Sendable {
  /// The `lb_try_duration` of the Caddyfile, after which it chooses anew.
  private static let patience = Duration.seconds(2)

  private enum State {
    /// Marks before that time may have waited in a socket while the node was paused, so they do not count.
    case unused(deafUntil: ContinuousClock.Instant?)
    /// The time is that of the first check, or of the last one that has passed.
    case chosen(since: ContinuousClock.Instant?)
  }

  private var state = State.unused(deafUntil: nil)

  package init() {}

  package mutating func mark(at now: ContinuousClock.Instant) {
    expire(at: now)
    if case .unused(let end) = state, end ?? now <= now { state = .chosen(since: nil) }
  }

  /// - Returns: whether the node is still the chosen one.
  package mutating func check(isReady: Bool, at now: ContinuousClock.Instant) -> Bool {
    expire(at: now)
    guard case .chosen(let since) = state else { return false }
    if isReady || since == nil { state = .chosen(since: now) }
    return true
  }

  private mutating func expire(at now: ContinuousClock.Instant) {
    guard case .chosen(let since?) = state, now - since >= Self.patience else { return }
    state = .unused(deafUntil: now + Self.patience / 2)
  }
}

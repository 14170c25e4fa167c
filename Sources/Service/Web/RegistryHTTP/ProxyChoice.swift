/// Whether a proxy has chosen this node for the requests of uploads.
///
/// An upload must stay at one node, and a proxy does not remember which one it has used. So it marks a request with
/// `X-Sticky`, and finds that node again by `/ready?sticky`. A node fails that check until it gets such a request, and
/// again once it has passed none for so long that the proxy may have chosen another.
package struct ProxyChoice: Sendable {
  /// The `lb_try_duration` of the Caddyfile, after which it chooses anew.
  private static let patience = Duration.seconds(2)

  private var isChosen = false
  /// The last check; at the chosen node, the first one or the last that has passed.
  private var checkTime: ContinuousClock.Instant?
  /// Marks before that time may have waited in a socket while the node was paused, so they do not count.
  private var deafTime: ContinuousClock.Instant?

  package init() {}

  package mutating func mark(at now: ContinuousClock.Instant) {
    expire(at: now)
    if deafTime ?? now <= now { isChosen = true }
  }

  /// - Returns: whether the node is still the chosen one.
  package mutating func check(isReady: Bool, at now: ContinuousClock.Instant) -> Bool {
    expire(at: now)
    if isReady || !isChosen || checkTime == nil { checkTime = now }
    return isChosen
  }

  private mutating func expire(at now: ContinuousClock.Instant) {
    guard let checkTime, now - checkTime >= Self.patience else { return }
    (isChosen, self.checkTime, deafTime) = (false, nil, now + Self.patience / 2)
  }
}

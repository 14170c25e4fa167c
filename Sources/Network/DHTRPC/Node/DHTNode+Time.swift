extension DHTNode {
  /// How often a query sends a request until an answer comes.
  static let sendsInQuery = 6
  /// How many nodes a background search asks at a time.
  static let backgroundConcurrency = 2

  /// Does everything that is due at this time.
  public mutating func advance(to time: UInt64) {
    setTime(time)
    guard startup != .stopped else { return }
    sendDelayedAnswers()
    expireRequests()
    if let next = ticks.next, next <= now { tick() }
    datagrams += requests.takeDatagrams(at: now)
  }

  mutating func setTime(_ time: UInt64) {
    now = max(now, time)
    tokens.advance(to: now)
  }

  private mutating func tick() {
    let slept = !ticks.advance(to: now)
    if healthMeter.tick() { events.append(.statusChanged) }
    if slept {
      forgetAddress()
      events.append(.wokeUp)
    }
    guard startup == .ready else { return }
    reviewID()
    if ticks.number % 12 == 0 { testNATAgain() }
    if ticks.number % 8 == 0 { checkOldest() }
    if ticks.isRefreshDue() || (ticks.number % 64 == 0 && table.count < RoutingTable.bucketSize) {
      let nodes = table.newestFirst
      // Nodes in all parts of the table have their turn.
      search(near: nodes.randomElement(using: &generator)?.id ?? table.center, .refresh)
    }
  }
}

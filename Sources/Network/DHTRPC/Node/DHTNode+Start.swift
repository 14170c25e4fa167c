import ByteCoding

/// How far a node is with finding others.
enum Startup: Hashable, Sendable {
  /// It only asks and answers.
  case idle
  /// It searches for nodes near itself.
  case searching
  /// It finds out whether it can be persistent from the start.
  case checking
  /// It has an id, and searches for nodes near that.
  case searchingAgain
  case ready
  /// Nothing is sent, and nothing is read.
  case stopped
}

extension DHTNode {
  /// Begins to take part: searches for nodes near this one, and keeps in touch with them. ``DHTEvent/ready`` follows,
  /// even if no node answers.
  public mutating func start(now: UInt64) {
    setTime(now)
    guard startup == .idle || startup == .stopped else { return }
    if startup == .stopped { forgetAddress() }
    startup = .searching
    ticks.start(at: now)
    for address in settings.knownNodes { remember(address.nodeID, at: address) }
    searchNearby(.bootstrap)
  }

  /// Ends all requests, queries and commits with ``DHTError/closed``, and falls silent. The table stays, for
  /// ``start(now:)`` after a pause.
  public mutating func stop() {
    startup = .stopped
    ticks.stop()
    (delayedAnswers, datagrams) = ([], [])
    (firewallCheck, isNATTestDue) = (nil, true)
    for task in queries.keys.sorted(by: { $0.number < $1.number }) { endQuery(task, .failure(.closed)) }
    for task in commits.keys.sorted(by: { $0.number < $1.number }) { endCommit(task, .failure(.closed)) }
    for request in requests.takeAll() { ended(request, .failure(.closed)) }
  }

  /// A search for this node's own id, which also makes the others hear of it.
  mutating func searchNearby(_ purpose: RunningQuery.Purpose) { search(near: table.center, purpose) }

  mutating func search(near target: Fixed32, _ purpose: RunningQuery.Purpose) {
    var options = QueryOptions()
    options.concurrency = Self.backgroundConcurrency
    _ = search(.findNode, target: target, options: options, purpose: purpose)
  }

  /// The next step after a search at the start.
  mutating func searchedAtStart() {
    guard startup == .searching || startup == .searchingAgain else { return }
    guard startup == .searching, settings.isPersistent == true, settings.publicAddress == nil else {
      return becomeReady()
    }
    startup = .checking
    becomeReachable(andPersistent: true)
  }

  /// The next step after it is known whether the node can be persistent.
  mutating func checkedAtStart() {
    guard startup == .checking else { return }
    if id == nil { return becomeReady() }
    startup = .searchingAgain
    searchNearby(.bootstrap)
  }

  private mutating func becomeReady() {
    startup = .ready
    events.append(.ready)
  }
}

import ByteCoding

/// A question to several nodes: does your answer reach our server socket?
struct FirewallCheck: Sendable {
  /// How many answers must have come there.
  let needed: Int
  var waitingCount: Int
  var arrivedCount = 0
  /// The addresses that those answers went to.
  var ownAddress = AddressSampler()
  /// Whether the node is to become persistent if strangers can reach it.
  var isForPersistence: Bool
}

/// How a node learns its own address, whether strangers can reach it, and so whether it can have an id
/// (docs/reference/formats/dht.md §8).
extension DHTNode {
  /// Nodes that are asked in a firewall check.
  static let firewallCheckSize = 5

  // MARK: Own address

  /// The most nodes without an id whose samples count: they are easy to forge.
  private var sampleWithoutIDLimit: Int { max(1, bootstrapNodes.count) }

  mutating func sampleWithoutID(_ address: DHTAddress, from: DHTAddress, on socket: DHTSocket) {
    guard socket == mainSocket, samplesWithoutID.count < sampleWithoutIDLimit, !samplesWithoutID.contains(from) else {
      return
    }
    samplesWithoutID.append(from)
    sample(address)
  }

  mutating func sample(_ address: DHTAddress) {
    let before = publicAddress
    ownAddress.add(address)
    if publicAddress != before { events.append(.statusChanged) }
  }

  /// Makes the node learn its own address again. Call it when the machine has got other addresses.
  public mutating func networkChanged(now: UInt64) {
    setTime(now)
    guard startup == .ready else { return }
    forgetAddress()
    searchNearby(.refresh)
  }

  /// Forgets what may have changed while the machine slept, or with a new network.
  mutating func forgetAddress() {
    ownAddress = AddressSampler()
    samplesWithoutID = []
    table.forgetSamples()
    lastCheckedHost = nil
    // A node that is to be persistent counts as reachable. If it has moved, it gets its new id when that is known.
    if settings.isPersistent != true, settings.publicAddress == nil {
      id = nil
      isFirewalled = settings.isFirewalled
      (isNATTestDue, hasTestedFirewall) = (true, false)
    }
    events.append(.statusChanged)
  }

  // MARK: Firewall

  /// Asks one node whether an answer reaches the server socket. Only if it does, more of them are asked.
  mutating func testNAT(with node: DHTAddress) {
    guard isNATTestDue, startup != .idle, isFirewalled, settings.hasClientSocket else { return }
    isNATTestDue = false
    ask(.pingNAT, to: node, value: serverPort, purpose: .natTest)
  }

  /// Somebody may have opened the port since. A node that can become persistent has its own times for that.
  mutating func testNATAgain() {
    guard isFirewalled, settings.isPersistent == false, settings.hasClientSocket,
      let node = witnesses.randomElement(using: &generator)
    else { return }
    isNATTestDue = true
    testNAT(with: node)
  }

  /// The nodes to ask in a firewall check. The answer of one on this machine would pass no firewall.
  private var witnesses: [DHTAddress] {
    var seen: Set<DHTAddress> = []
    let others = (nodes + bootstrapNodes).filter { $0.host != ownAddress.verdict.host && seen.insert($0).inserted }
    return Array(others.prefix(Self.firewallCheckSize))
  }

  private var serverPort: [UInt8] {
    [UInt8(truncatingIfNeeded: settings.serverPort), UInt8(settings.serverPort >> 8)]
  }

  mutating func natTestAnswered(_ result: Result<DHTReply, DHTError>) {
    if (try? result.get())?.socket == .server { becomeReachable(andPersistent: settings.isPersistent == true) }
    if firewallCheck == nil { hasTestedFirewall = true }
  }

  /// Finds out whether strangers can reach this node, unless that is known, and gives it an id if it is to have one.
  mutating func becomeReachable(andPersistent isForPersistence: Bool) {
    if firewallCheck != nil {
      if isForPersistence { firewallCheck?.isForPersistence = true }
      return
    }
    guard id == nil, let host = ownAddress.verdict.host else { return checkedAtStart() }
    if isForPersistence { lastCheckedHost = host }
    guard let address = ownAddress.verdict.address else { return checkedAtStart() }
    if !isFirewalled {
      if isForPersistence { becomePersistent(at: address) }
      return checkedAtStart()
    }
    guard settings.hasClientSocket else { return checkedAtStart() }
    let nodes = witnesses
    guard !nodes.isEmpty else { return checkedAtStart() }
    firewallCheck = FirewallCheck(
      needed: nodes.count < Self.firewallCheckSize ? 1 : 3, waitingCount: nodes.count,
      isForPersistence: isForPersistence)
    for node in nodes { ask(.pingNAT, to: node, value: serverPort, purpose: .firewallCheck) }
  }

  mutating func firewallCheckAnswered(_ result: Result<DHTReply, DHTError>) {
    guard var check = firewallCheck else { return }
    check.waitingCount -= 1
    if case .success(let reply) = result, reply.socket == .server {
      check.arrivedCount += 1
      check.ownAddress.add(reply.message.to)
    }
    firewallCheck = check
    guard check.waitingCount == 0 else { return }
    (firewallCheck, hasTestedFirewall) = (nil, true)
    if check.arrivedCount >= check.needed, let address = check.ownAddress.verdict.address,
      address.host == ownAddress.verdict.host, address.port == settings.serverPort
    {
      // From here on the others see the server socket.
      isFirewalled = false
      ownAddress = check.ownAddress
      events.append(.statusChanged)
      if check.isForPersistence { becomePersistent(at: address) }
    }
    checkedAtStart()
  }

  // MARK: Id

  /// Takes the id of the server socket's address, and sorts the table around it.
  mutating func becomePersistent(at address: DHTAddress) {
    let id = address.nodeID
    self.id = id
    let nodes = table.newestFirst.reversed()
    table = RoutingTable(center: id)
    for node in nodes { _ = table.add(node) }
    events.append(.statusChanged)
    if startup == .ready { searchNearby(.refresh) }
  }

  /// Looks at each tick whether the id still belongs to this node's address, and whether the node can have one.
  mutating func reviewID() {
    guard settings.publicAddress == nil, settings.isPersistent != false else { return }
    let address = ownAddress.verdict.address
    if let id {
      guard let address, address.nodeID != id else { return }
      if settings.isPersistent == true { return becomePersistent(at: address) }
      forgetAddress()
      searchNearby(.refresh)
    } else if settings.isPersistent == true {
      // Soon when the address is another one, else from time to time.
      let interval = ownAddress.verdict.host == lastCheckedHost ? 64 : 8
      if ticks.number % interval == 0 { becomeReachable(andPersistent: true) }
    } else if ticks.isCheckDue(), ownAddress.verdict.host != lastCheckedHost {
      becomeReachable(andPersistent: true)
    }
  }
}

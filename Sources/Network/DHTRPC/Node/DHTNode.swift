public import ByteCoding
internal import HypercoreCrypto

/// One node of the DHT, without sockets and without a clock.
///
/// Its owner passes in each datagram with ``receive(_:from:on:now:)`` and calls ``advance(to:)`` at ``nextDeadline``.
/// After these and all other calls it sends ``takeDatagrams()`` and handles ``takeEvents()``. The time is in
/// milliseconds, on a clock that never goes back and continues while the machine sleeps.
public struct DHTNode: Sendable {
  /// The settings that the node was made with.
  public let settings: DHTSettings
  /// The id under which others know this node; nil while it is ephemeral, which means that other nodes do not keep it
  /// in their tables.
  public internal(set) var id: Fixed32?
  /// Whether strangers cannot reach the server socket, as far as this node knows.
  public internal(set) var isFirewalled: Bool
  /// Whether the network answers.
  public var health: DHTHealth { healthMeter.health }
  /// Whether the first search for other nodes has ended.
  public var isReady: Bool { startup == .ready }
  /// Whether ``isFirewalled`` is more than an assumption.
  package internal(set) var hasTestedFirewall = false
  /// About the longest time that answers have taken lately, in milliseconds.
  package internal(set) var roundTripMilliseconds: UInt64 = 0
  /// Those of the settings at first. Set them when their names have got other addresses.
  package var bootstrapNodes: [DHTAddress] {
    didSet { if startup == .ready, bootstrapNodes != oldValue { searchNearby(.refresh) } }
  }

  var generator: any RandomNumberGenerator & Sendable
  /// The newest time that was passed in.
  var now: UInt64
  var datagrams: [DHTDatagram] = []
  var events: [DHTEvent] = []
  var lastTask: UInt64 = 0

  var requests: RequestTable
  var queries: [DHTTask: RunningQuery] = [:]
  var commits: [DHTTask: Commit] = [:]
  var delayedAnswers: [DelayedAnswer] = []

  var table: RoutingTable
  var tokens: RoundtripTokens
  var limiter: SourceLimiter

  var startup = Startup.idle
  var ticks: TickCounters
  var healthMeter = HealthMeter()
  var ownAddress = AddressSampler()
  /// Nodes without an id that reported this node's own address.
  var samplesWithoutID: [DHTAddress] = []
  var firewallCheck: FirewallCheck?
  /// Pings under way that decide about a place in the table.
  var runningHintChecks = 0
  var runningReplacements = 0
  var isNATTestDue = true
  /// The host at which this node last tried to become persistent by itself.
  var lastCheckedHost: IPv4Address?

  /// Makes a node. It can ask and answer at once; ``start(now:)`` makes it find others and stay in touch with them.
  ///
  /// - Parameter generator: gives all random numbers; must be cryptographically secure outside of tests.
  public init(_ settings: DHTSettings, generator: any RandomNumberGenerator & Sendable, now: UInt64) {
    var generator = generator
    self.settings = settings
    self.now = now
    bootstrapNodes = settings.bootstrapNodes
    id = settings.publicAddress?.nodeID
    isFirewalled = settings.isFirewalled && settings.publicAddress == nil
    table = RoutingTable(center: id ?? .random(using: &generator))
    tokens = RoundtripTokens(secrets: (.random(using: &generator), .random(using: &generator)), now: now)
    requests = RequestTable(firstTransaction: UInt16.random(in: 0...(.max), using: &generator))
    let bytesPerSecond = min(settings.unprovenBytesPerSecond, 1 << 28)
    limiter = SourceLimiter(
      perSecond: bytesPerSecond, burst: 8 * bytesPerSecond,
      key: UInt32.random(in: 0...(.max), using: &generator))
    ticks = TickCounters(using: &generator)
    self.generator = generator
  }

  // MARK: State

  /// The socket from which this node asks, and at which relays reach it.
  public var mainSocket: DHTSocket { isFirewalled && settings.hasClientSocket ? .client : .server }

  /// The address at which strangers reach the server socket; nil when there is none, or when it is not known.
  public var publicAddress: DHTAddress? {
    if let address = settings.publicAddress { return address }
    guard !isFirewalled, let address = ownAddress.verdict.address, address.port == settings.serverPort else {
      return nil
    }
    return address
  }

  /// The address at which others see ``mainSocket``, with port 0 when each of them sees another port; nil when they do not
  /// agree on the host, or when too few have said.
  public var observedAddress: DHTAddress? {
    switch ownAddress.verdict {
    case .unknown: settings.publicAddress
    case .changingPort(let host): DHTAddress(host: host, port: 0)
    case .known(let address): address
    }
  }

  /// The nodes of the table, from the one that was heard last. Some 20 of them are worth keeping for the next run.
  public var nodes: [DHTAddress] { table.newestFirst.map(\.address) }

  /// Up to 20 nodes of the table near a target, in no order.
  public func closestNodes(to target: Fixed32) -> [DHTAddress] { table.closest(to: target).map(\.address) }

  // MARK: In and out

  /// When to call ``advance(to:)``; nil while nothing waits. Possibly nothing is due then.
  public var nextDeadline: UInt64? {
    let next = min(requests.nextDeadline ?? .max, ticks.next ?? .max, delayedAnswers.first?.time ?? .max)
    return next == .max ? nil : next
  }

  /// The datagrams to send, in order. They are not returned again.
  public mutating func takeDatagrams() -> [DHTDatagram] {
    datagrams += requests.takeDatagrams(at: now)
    defer { datagrams = [] }
    return datagrams
  }

  /// The events, in order. They are not returned again.
  public mutating func takeEvents() -> [DHTEvent] {
    defer { events = [] }
    return events
  }

  mutating func makeTask() -> DHTTask {
    lastTask += 1
    return DHTTask(number: lastTask)
  }
}

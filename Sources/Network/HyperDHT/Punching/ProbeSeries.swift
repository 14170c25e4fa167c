internal import ByteCoding
internal import DHTRPC

/// The probes that one side sends until a stream is connected (docs/reference/formats/hyperdht.md §6.5).
struct ProbeSeries {
  /// How the two NATs can be opened.
  enum Plan {
    /// Both are consistent: one socket sends to the addresses of the other side. Those at another host than the one
    /// that nodes saw get fewer probes.
    case addresses([DHTAddress], seen: IPv4Address)
    /// The other one is random: one socket tries ports of its host.
    case ports(IPv4Address)
    /// This one is random: many sockets send to one address, so that the other side soon hits the port of one.
    case sockets(DHTAddress)

    /// Nil when there is no way.
    ///
    /// - Parameters:
    ///   - seen: the host of the other side, as a node saw it.
    ///   - isProven: whether a token came back from there. Otherwise a peer could aim many probes at a stranger.
    init?(own: Firewall, other: NATSamples.Verdict, seen: IPv4Address, isProven: Bool) {
      let proven = other.addresses.first { isProven && $0.host == seen }
      switch (own, other.firewall, proven) {
      case (.consistent, .consistent, _) where !other.addresses.isEmpty: self = .addresses(other.addresses, seen: seen)
      case (.consistent, .random, let address?): self = .ports(address.host)
      case (.random, .consistent, let address?): self = .sockets(address)
      default: return nil
      }
    }

    var isRandom: Bool { if case .addresses = self { false } else { true } }

    /// How many steps there are, and the time between two.
    fileprivate var pace: (count: Int, interval: UInt64) {
      switch self {
      case .addresses: (10, 1000)
      // One port in 252 is a hit, so one series in a thousand has none.
      case .ports: (1750, 5)
      // The reference takes this long to try its ports.
      case .sockets: (1750, 20)
      }
    }
  }

  /// How many sockets a side behind a random NAT opens.
  static let socketCount = 256

  let plan: Plan
  private let sockets: [DHTSocket]
  private let isClient: Bool
  private var step = 0
  /// When the next step is due.
  private(set) var deadline: UInt64
  /// When the last probe has had a second to take effect.
  let end: UInt64

  init(_ plan: Plan, from sockets: [DHTSocket], isClient: Bool, now: UInt64) {
    (self.plan, self.sockets, self.isClient) = (plan, sockets, isClient)
    deadline = now
    end = now + UInt64(plan.pace.count) * plan.pace.interval + 1000
  }

  /// The probes that are due. A process that stood still does not make up for all that it missed.
  mutating func probes(at now: UInt64, using generator: inout some RandomNumberGenerator) -> [DHTDatagram] {
    let (count, interval) = plan.pace
    var probes: [DHTDatagram] = []
    deadline = max(deadline, now - min(now, 50))
    while deadline <= now, step < count {
      probes += next(using: &generator)
      step += 1
      deadline += interval
    }
    deadline = step < count ? min(deadline, end) : end
    return probes
  }

  private func next(using generator: inout some RandomNumberGenerator) -> [DHTDatagram] {
    switch plan {
    case .addresses(let addresses, let seen):
      // The client begins later, when the server's answer has come.
      return addresses.filter { $0.host == seen || step % 4 == 3 }
        .map { .probe(to: $0, from: sockets[0], isShortLived: step == 0 && !isClient) }
    case .ports(let host):
      return [.probe(to: DHTAddress(host: host, port: .random(in: 1000...(.max), using: &generator)), from: sockets[0])]
    case .sockets(let address):
      return (step == 0 ? sockets : [sockets[step % sockets.count]])
        .map { .probe(to: address, from: $0, isShortLived: step < sockets.count) }
    }
  }
}

extension DHTDatagram {
  static func probe(to address: DHTAddress, from socket: DHTSocket, isShortLived: Bool = false) -> DHTDatagram {
    DHTDatagram(socket: socket, to: address, bytes: [0], isShortLived: isShortLived)
  }
}

internal import ByteCoding
internal import DHTRPC

/// What nodes say about the address of one socket, and so about the NAT in front of it
/// (docs/reference/formats/hyperdht.md §6.3).
struct NATSamples {
  /// The kind of a NAT, and the addresses that it shows. Those of a random one have the port 0.
  struct Verdict: Hashable {
    var firewall = Firewall.unknown
    var addresses: [DHTAddress] = []
  }

  /// Three equal samples can be chance.
  static let wantedCount = 4

  private var nodes: Set<DHTAddress> = []
  private var samples: [DHTAddress] = []

  var count: Int { samples.count }

  /// Each node counts once.
  mutating func add(_ sample: DHTAddress, from node: DHTAddress) {
    if nodes.insert(node).inserted { samples.append(sample) }
  }

  /// Ask when there are enough samples, or when no more will come.
  var verdict: Verdict {
    let addresses = Self.ranked(samples)
    guard let first = addresses.first else { return Verdict() }
    let hosts = Self.ranked(samples.map { DHTAddress(host: $0.host, port: 0) })
    let likely = addresses.enumerated().filter { $0.offset < 2 || $0.element.count > 1 }.map(\.element.address)
    let consistent = Verdict(firewall: .consistent, addresses: likely)
    let random = Verdict(firewall: .random, addresses: [hosts[0].address])
    // A small DHT has no more nodes to ask. A wrong guess costs a few probes.
    if count < Self.wantedCount { return addresses.count == hosts.count ? consistent : random }
    if first.count >= 3 { return consistent }
    if first.count == 1 || hosts.count == 1 { return random }
    if addresses[1].count > 1 { return consistent }
    return count > Self.wantedCount ? random : Verdict()
  }

  /// The different addresses, the most frequent one first.
  private static func ranked(_ addresses: [DHTAddress]) -> [(address: DHTAddress, count: Int)] {
    var seen: Set<DHTAddress> = []
    return addresses.filter { seen.insert($0).inserted }.map { one in (one, addresses.count { $0 == one }) }
      .sorted { $0.count > $1.count }
  }
}

extension NATSamples.Verdict {
  /// What the other side says about itself. For probes, an open one is a consistent one.
  init(_ payload: HolepunchPayload) {
    firewall = payload.firewall == .open ? .consistent : payload.firewall
    addresses = Array((payload.addresses ?? []).prefix(NATSamples.wantedCount))
  }
}

extension HolepunchPayload {
  init(_ nat: NATSamples.Verdict, round: UInt64) {
    self.init()
    (firewall, addresses) = (nat.firewall, nat.addresses.isEmpty ? nil : nat.addresses)
    self.round = round
  }

  init(error: PeerError, round: UInt64) {
    self.init()
    (self.error, self.round) = (error, round)
  }
}

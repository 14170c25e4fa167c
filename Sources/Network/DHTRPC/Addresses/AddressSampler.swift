import ByteCoding

/// Learns this node's own address from what others say (docs/reference/formats/dht.md §8).
struct AddressSampler: Sendable {
  /// What the samples agree on.
  enum Verdict: Hashable, Sendable {
    /// Too few of them name the same host.
    case unknown
    /// The host is known, but its NAT uses a port for each destination.
    case changingPort(IPv4Address)
    case known(DHTAddress)

    var host: IPv4Address? {
      switch self {
      case .unknown: nil
      case .changingPort(let host): host
      case .known(let address): address.host
      }
    }

    var address: DHTAddress? { if case .known(let address) = self { address } else { nil } }
  }

  /// The newest samples, in no order.
  private var samples: [DHTAddress] = []
  private var oldest = 0
  private(set) var verdict = Verdict.unknown

  static let capacity = 16

  mutating func add(_ sample: DHTAddress) {
    if samples.count < Self.capacity {
      samples.append(sample)
    } else {
      samples[oldest] = sample
      oldest = (oldest + 1) % Self.capacity
    }
    let exceptions = samples.count < 4 ? 0 : samples.count < 8 ? 1 : samples.count < 12 ? 2 : 3
    let needed = samples.count - exceptions
    // A majority is among the samples, so it is enough to look at as many as may differ, and one more.
    let candidates = samples.prefix(exceptions + 1)
    if let address = candidates.first(where: { address in samples.count { $0 == address } >= needed }) {
      verdict = .known(address)
    } else if let host = candidates.first(where: { one in samples.count { $0.host == one.host } >= needed })?.host {
      verdict = .changingPort(host)
    } else {
      verdict = .unknown
    }
  }
}

package import ByteCoding
internal import DHTRPC

/// Which addresses are valid only in a part of the network (docs/reference/formats/hyperdht.md §5.4).
extension IPv4Address {
  /// Whether the address belongs to a private network, or to this machine.
  package var isPrivate: Bool {
    isIn(10, 0, bits: 8) || isIn(100, 64, bits: 10) || isIn(127, 0, bits: 8) || isIn(169, 254, bits: 16)
      || isIn(172, 16, bits: 12) || isIn(192, 168, bits: 16)
  }

  /// Whether the address is reserved.
  var isReserved: Bool {
    isIn(0, 0, bits: 8) || isIn(192, 0, 0, bits: 24) || isIn(192, 0, 2, bits: 24) || isIn(198, 18, bits: 15)
      || isIn(198, 51, 100, bits: 24) || isIn(203, 0, 113, bits: 24) || bits >= 224 << 24
  }

  private func isIn(_ a: UInt32, _ b: UInt32, _ c: UInt32 = 0, bits count: UInt32) -> Bool {
    (bits ^ (a << 24 | b << 16 | c << 8)) >> (32 - count) == 0
  }

  /// How many of the first three bytes two addresses have in common.
  fileprivate func commonByteCount(with other: IPv4Address) -> Int {
    min((bits ^ other.bits).leadingZeroBitCount / 8, 3)
  }
}

/// The address of a peer that most probably is in a network of this machine; nil when none looks like it.
func localMatch(of addresses: [DHTAddress], own hosts: [IPv4Address]) -> DHTAddress? {
  var best: (address: DHTAddress, count: Int)?
  for address in addresses {
    let count = hosts.map { $0.commonByteCount(with: address.host) }.max() ?? 0
    if count > best?.count ?? 0 { best = (address, count) }
  }
  return best?.address
}

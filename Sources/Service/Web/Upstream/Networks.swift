import Glibc

/// Tells the addresses of the internet from those of this machine and its site, to which a stranger must not lead a request.
package enum Networks {
  /// The first bytes of each network, and the number of its bits.
  private typealias Network = (bytes: [UInt8], bitCount: Int)

  private static let inner4: [Network] = [
    ([0], 8), ([10], 8), ([100, 64], 10), ([127], 8), ([169, 254], 16), ([172, 16], 12), ([192, 0, 0], 24),
    ([192, 168], 16),
    ([198, 18], 15), ([224], 3),
  ]
  /// These two end with an address of IPv4.
  private static let carriers: [Network] = [
    ([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255], 96), ([0, 0x64, 0xff, 0x9b, 0, 0, 0, 0, 0, 0, 0, 0], 96),
  ]

  private static func has(_ network: Network, _ address: [UInt8]) -> Bool {
    (0..<network.bitCount).allSatisfy { (network.bytes[$0 / 8] ^ address[$0 / 8]) & 0x80 >> ($0 % 8) == 0 }
  }

  /// - Parameter address: 4 or 16 bytes.
  package static func isPublic(_ address: [UInt8]) -> Bool {
    if address.count == 4 { return !inner4.contains { has($0, address) } }
    if carriers.contains(where: { has($0, address) }) { return isPublic(Array(address[12...])) }
    // 6to4.
    if address.starts(with: [0x20, 2]) { return isPublic(Array(address[2..<6])) }
    return has(([0x20], 3), address)
  }

  /// The addresses of a host, as `curl --resolve` takes them.
  ///
  /// - Returns: nil if one of them is not public, or lies in a network of this machine; none if the name is unknown.
  static func outerAddresses(of host: String) -> [String]? {
    var (hints, first) = (addrinfo(), UnsafeMutablePointer<addrinfo>?.none)
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    guard getaddrinfo(host.filter { !"[]".contains($0) }, nil, &hints, &first) == 0, let first else { return [] }
    defer { freeaddrinfo(first) }
    let (found, own) = (
      sequence(first: first) { $0.pointee.ai_next }.compactMap { bytes($0.pointee.ai_addr) }, attached()
    )
    guard
      found.allSatisfy({ address in
        isPublic(address) && !own.contains { $0.bytes.count == address.count && has($0, address) }
      })
    else { return nil }
    return found.map { address in
      var buffer = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
      inet_ntop(address.count == 4 ? AF_INET : AF_INET6, address, &buffer, socklen_t(buffer.count))
      let text = String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init), as: UTF8.self)
      return address.count == 4 ? text : "[\(text)]"
    }
  }

  private static func attached() -> [Network] {
    var first: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&first) == 0, let first else { return [] }
    defer { freeifaddrs(first) }
    return sequence(first: first) { $0.pointee.ifa_next }.compactMap { item in
      guard let address = bytes(item.pointee.ifa_addr), let mask = bytes(item.pointee.ifa_netmask) else { return nil }
      return (address, mask.reduce(0) { $0 + $1.nonzeroBitCount })
    }
  }

  private static func bytes(_ address: UnsafeMutablePointer<sockaddr>?) -> [UInt8]? {
    guard let address, let (offset, count) = [AF_INET: (4, 4), AF_INET6: (8, 16)][Int32(address.pointee.sa_family)]
    else { return nil }
    return Array(UnsafeRawBufferPointer(start: UnsafeRawPointer(address) + offset, count: count))
  }
}

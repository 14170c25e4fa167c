package import ByteCoding
internal import Glibc

/// The addresses of this machine in its networks.
package enum LocalHosts {
  /// The address from which datagrams for another one would leave; nil without a route. Sends nothing.
  package static func source(toward address: DatagramSocket.Address) -> IPv4Address? {
    let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var place = sockaddr_in(address)
    return place.becomeOwnAddress(of: descriptor, after: connect) ? DatagramSocket.Address(place).host : nil
  }

  /// The IPv4 addresses of all interfaces that are up, without those that only this machine can use.
  package static var current: [IPv4Address] {
    var list: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&list) == 0 else { return [] }
    defer { freeifaddrs(list) }
    var hosts: [IPv4Address] = []
    var next = list
    while let item = next?.pointee {
      next = item.ifa_next
      guard let address = item.ifa_addr, Int32(address.pointee.sa_family) == AF_INET,
        item.ifa_flags & UInt32(IFF_UP) != 0
      else { continue }
      let host = address.withMemoryRebound(to: sockaddr_in.self, capacity: 1) {
        DatagramSocket.Address($0.pointee).host
      }
      if !host.isLoopback, !hosts.contains(host) { hosts.append(host) }
    }
    return hosts
  }
}

extension IPv4Address {
  /// Whether only this machine can use the address.
  package var isLoopback: Bool { bits >> 24 == 127 }
}

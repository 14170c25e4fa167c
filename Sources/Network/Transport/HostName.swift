internal import Glibc

package enum HostName {
  /// Whether the text is meant as an IPv4 address but is none, such as `10.0.0.256`. No host has a name of digits and
  /// dots (RFC 1123 §2.1), yet the system would ask its name server, and wait for seconds when that is out of reach.
  package static func isMistypedAddress(_ host: String) -> Bool {
    var address = in_addr()
    return host.allSatisfy("0123456789.".contains) && inet_aton(host, &address) == 0
  }

  struct Unknown: Error, CustomStringConvertible {
    var description: String { "no such host" }
  }
}

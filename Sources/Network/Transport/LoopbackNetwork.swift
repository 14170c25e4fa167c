internal import Glibc

/// The addresses by which only the machine itself can reach itself: 127.0.0.0/8 and ::1.
enum LoopbackNetwork {
  /// Whether `host` is such an address, in any form that the system accepts: `127.1` and `::ffff:7f00:1` are both
  /// 127.0.0.1. Host names never are, whatever they begin with.
  static func contains(_ host: String) -> Bool {
    // `inet_aton` ignores everything after a blank.
    guard !host.utf8.contains(where: { $0 <= 32 }) else { return false }
    var four = in_addr()
    if inet_aton(host, &four) != 0 { return UInt32(bigEndian: four.s_addr) >> 24 == 127 }
    var six = in6_addr()
    guard inet_pton(AF_INET6, host, &six) == 1 else { return false }
    let bytes = withUnsafeBytes(of: six) { Array($0) }
    let isMapped = bytes[..<12] == [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]
    return isMapped ? bytes[12] == 127 : bytes == [UInt8](repeating: 0, count: 15) + [1]
  }
}

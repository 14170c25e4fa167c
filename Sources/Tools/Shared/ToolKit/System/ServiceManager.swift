import Glibc

/// Tells systemd how this service is, or whatever else has started it with `NOTIFY_SOCKET`; see sd_notify(3).
enum ServiceManager {
  /// Sends one message, such as `READY=1`. When nobody receives it, the service works all the same.
  static func notify(_ message: String) {
    guard let name = System.environment("NOTIFY_SOCKET"), let first = name.utf8.first, "/@".utf8.contains(first) else {
      return
    }
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    guard name.utf8.count < MemoryLayout.size(ofValue: address.sun_path) else { return }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name.utf8) }
    // An abstract name begins with a zero byte. Its length counts, unlike that of a path.
    if first == UInt8(ascii: "@") { address.sun_path.0 = 0 }
    let length = MemoryLayout<sa_family_t>.size + name.utf8.count

    let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        _ = sendto(descriptor, message, message.utf8.count, Int32(MSG_NOSIGNAL), $0, socklen_t(length))
      }
    }
  }
}

import Glibc
import TestSupport

/// A blocking connection to a port of this machine.
final class LoopbackSocket {
  private let descriptor: Int32

  init(port: Int) throws { descriptor = try connectToLoopback(port: port, timeoutSeconds: 120) }

  deinit { close(descriptor) }

  func write(_ text: String) {
    let bytes = Array(text.utf8)
    _ = send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL))
  }

  /// Says that no more input follows.
  func endInput() { shutdown(descriptor, Int32(SHUT_WR)) }

  /// Whether the server sends nothing more. A byte to read does not tell: the server may send one ahead of its answer.
  var hasServerEnded: Bool {
    // `POLLRDHUP`, which Glibc does not show to Swift.
    var item = pollfd(fd: descriptor, events: 0x2000, revents: 0)
    return poll(&item, 1, 0) > 0
  }

  /// Everything until the server closes; nil when it does not.
  func readToEnd() -> String? {
    var all: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 65_536)
    while true {
      let count = recv(descriptor, &buffer, buffer.count, 0)
      if count < 0, errno == EINTR { continue }
      if count < 0, errno != ECONNRESET { return nil }
      if count <= 0 { return String(decoding: all, as: UTF8.self) }
      all += buffer[..<count]
    }
  }
}

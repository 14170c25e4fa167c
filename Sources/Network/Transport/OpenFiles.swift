internal import Glibc

/// The limit on the files, sockets included, that this process may have open at a time.
package enum OpenFiles {
  package static let hint =
    "raise the limit on open files with `ulimit -n 1024`, or with LimitNOFILE=1024 in the systemd unit"

  /// Checks that `count` more files can be opened.
  ///
  /// - Throws: `system` with the reason why not.
  package static func check(_ count: Int) throws(TransportError) {
    var opened: [Int32] = []
    defer { for descriptor in opened { close(descriptor) } }
    for _ in 0..<count {
      let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
      guard descriptor >= 0 else { throw .system("cannot open enough files: \(reason(errno))") }
      opened.append(descriptor)
    }
  }

  /// The system's text for an error number, with the limit when the process reached it.
  static func reason(_ code: Int32) -> String {
    let text = TransportError.text(of: code)
    var limit = rlimit()
    guard code == EMFILE, getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return text }
    return "\(text); the limit for this process is \(limit.rlim_cur)"
  }
}

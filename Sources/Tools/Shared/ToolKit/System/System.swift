import Glibc

/// Thin wrappers of system calls.
package enum System {
  /// The system's text for an error number, beginning in lower case like our messages.
  static func reason(_ code: Int32) -> String {
    let text = String(cString: strerror(code))
    guard let first = text.first, text.dropFirst().first?.isUppercase != true else { return text }
    return first.lowercased() + text.dropFirst()
  }

  static func isTerminal(_ descriptor: Int32) -> Bool { isatty(descriptor) == 1 }

  /// The width of the descriptor's terminal; nil when it is not a terminal or does not say.
  static func terminalColumns(_ descriptor: Int32) -> Int? {
    var size = winsize()
    guard ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
    return Int(size.ws_col)
  }

  /// Calls `read`, again when it was interrupted or nothing has arrived yet. Returns the number of bytes; 0 at the end.
  ///
  /// - Parameter name: what is read, for messages.
  package static func receive(_ descriptor: Int32, _ name: String, _ read: () -> Int) throws(ToolError) -> Int {
    while true {
      let count = read()
      if count >= 0 { return count }
      if errno == EAGAIN {
        var query = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        poll(&query, 1, -1)
      } else if errno != EINTR {
        throw .system("cannot read \(name)", errno)
      }
    }
  }

  /// Writes all bytes: continues after interrupted and partial writes, and waits while the descriptor is full.
  ///
  /// - Returns: 0, or the error number.
  static func writeAll(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer) -> Int32 {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = write(descriptor, rest.baseAddress, rest.count)
      if count >= 0 {
        rest = rest.dropFirst(count)
      } else if errno == EAGAIN {
        var poll = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        _ = withUnsafeMutablePointer(to: &poll) { wait($0, 1, -1) }
      } else if errno != EINTR {
        return errno
      }
    }
    return 0
  }

  private static func wait(_ fds: UnsafeMutablePointer<pollfd>, _ count: nfds_t, _ timeout: Int32) -> Int32 {
    poll(fds, count, timeout)
  }

  /// The value of an environment variable; an empty one counts as not set.
  package static func environment(_ name: String) -> String? {
    guard let value = getenv(name), value.pointee != 0 else { return nil }
    return String(cString: value)
  }

  /// The folder that an XDG base directory variable names. A relative path counts as not set, as the XDG specification
  /// demands: it would name another folder in each working directory.
  package static func baseFolder(_ name: String) -> String? {
    environment(name).flatMap { $0.hasPrefix("/") ? $0 : nil }
  }

  /// The path of a program in the same folder as this one; nil when there is none.
  package static func sibling(_ name: String) -> String? {
    guard let own = realpath("/proc/self/exe", nil) else { return nil }
    defer { free(own) }
    let candidate = FilePlace.folder(of: String(cString: own)) + "/" + name
    return access(candidate, X_OK) == 0 ? candidate : nil
  }
}

extension UnsafeRawBufferPointer.SubSequence {
  fileprivate var baseAddress: UnsafeRawPointer? { UnsafeRawBufferPointer(rebasing: self).baseAddress }
}

import ArgumentParser
import Glibc

/// Who may use a Unix socket besides its owner.
package struct SocketPermissions {
  /// A group of this machine, by its name or number.
  struct Group: ExpressibleByArgument {
    let name: String

    init(argument: String) { name = argument }

    /// Nil when there is no such group.
    var number: gid_t? { getgrnam(name)?.pointee.gr_gid ?? gid_t(name) }
  }

  /// A mode in octal digits, as for `chmod`.
  struct Mode: ExpressibleByArgument {
    let bits: mode_t

    init?(argument: String) {
      guard argument.count >= 3, let bits = mode_t(argument, radix: 8), bits <= 0o777 else { return nil }
      self.bits = bits
    }
  }

  var group: Group?
  var mode: Mode?

  /// Widens the rights of a socket that so far only its owner can use.
  ///
  /// - Returns: why that failed; nil when it is done.
  package func apply(to path: String) -> String? {
    if let group, let number = group.number, lchown(path, uid_t.max, number) != 0 {
      let reason = errno == EPERM ? "the server's user is not in that group" : String(cString: strerror(errno))
      return "cannot change the group of the socket to \(group.name): \(reason)"
    }
    guard let bits = mode?.bits ?? (group == nil ? nil : 0o660), chmod(path, bits) != 0 else { return nil }
    return "cannot change the mode of the socket: \(String(cString: strerror(errno)))"
  }
}

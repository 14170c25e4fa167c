internal import Glibc

/// The file of a Unix socket that this process listens on.
///
/// Only the file's owner can use it, from the moment it exists. ``remove()`` leaves a different file alone that has
/// taken its path meanwhile.
package struct SocketFile: Sendable {
  /// Why this process cannot listen on a path.
  package enum Failure: Error {
    /// The path does not fit into a socket address.
    case tooLong
    /// Another server listens there.
    case inUse
    /// The path is a socket, but the system does not tell whether a server listens on it.
    case unclear(code: Int32)
    /// The system refused.
    case system(code: Int32)
  }

  private let path: String
  private let device: UInt64
  private let number: UInt64

  /// Binds a socket to a path. Replaces a socket file that a stopped server left there.
  ///
  /// - Returns: the bound socket, which does not listen yet, and its file.
  package static func bind(_ path: String) throws(Failure) -> (descriptor: Int32, file: SocketFile) {
    guard var address = address(path) else { throw .tooLong }
    try removeAbandoned(path, address)
    let descriptor = socket(AF_UNIX, flags, 0)
    guard descriptor >= 0 else { throw .system(code: errno) }
    // The file inherits the mode of the socket.
    fchmod(descriptor, 0o600)
    guard call(Glibc.bind, descriptor, &address) == 0, let file = SocketFile(path) else {
      let code = errno
      close(descriptor)
      throw .system(code: code)
    }
    return (descriptor, file)
  }

  private init?(_ path: String) {
    guard let status = Self.status(path) else { return nil }
    self.path = path
    (device, number) = (UInt64(status.st_dev), UInt64(status.st_ino))
  }

  /// Removes the file if it is still ours. Call this before the socket is closed: until then, no other file can get the
  /// same inode number.
  package func remove() {
    if let found = SocketFile(path), (found.device, found.number) == (device, number) { unlink(path) }
  }

  /// Removes the socket file of a server that has stopped. Only a refused connection proves that no server listens: a
  /// server that is busy or belongs to another user does not accept one either.
  private static func removeAbandoned(_ path: String, _ address: sockaddr_un) throws(Failure) {
    guard let before = SocketFile(path), status(path).map({ $0.st_mode & S_IFMT == S_IFSOCK }) == true else { return }
    let descriptor = socket(AF_UNIX, flags, 0)
    guard descriptor >= 0 else { throw .system(code: errno) }
    defer { close(descriptor) }
    var address = address
    if call(connect, descriptor, &address) == 0 { throw .inUse }
    switch errno {
    // Another server that starts at the same moment may have replaced the file already.
    case ECONNREFUSED: before.remove()
    case ENOENT: return
    case EAGAIN: throw .inUse
    case let code: throw .unclear(code: code)
    }
  }

  private static let flags = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)

  private static func status(_ path: String) -> stat? {
    var status = stat()
    return lstat(path, &status) == 0 ? status : nil
  }

  private static func address(_ path: String) -> sockaddr_un? {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    let isFitting = withUnsafeMutableBytes(of: &address.sun_path) { place in
      guard path.utf8.count < place.count else { return false }
      place.copyBytes(from: path.utf8)
      return true
    }
    return isFitting ? address : nil
  }

  private static func call(
    _ function: (Int32, UnsafePointer<sockaddr>?, socklen_t) -> Int32, _ descriptor: Int32,
    _ address: inout sockaddr_un
  ) -> Int32 {
    withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        function(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
  }
}

extension SocketFile.Failure: CustomStringConvertible {
  package var description: String {
    switch self {
    case .tooLong: "the path is too long for a socket"
    case .inUse: "another server is already listening on this socket"
    case .unclear(let code):
      "the socket file exists, but it is unclear whether a server listens on it "
        + "(\(TransportError.text(of: code))); if no server does, remove the file"
    case .system(let code): TransportError.text(of: code)
    }
  }
}

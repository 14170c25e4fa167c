import Glibc
import JSON
import Transport

/// A socket beside the store that reports the node's status: every client gets one JSON object, and then the end of
/// the stream.
///
/// The node works without it, so failures of the socket are ignored.
final class StatusSocket {
  /// The name of the socket in the store's folder.
  static let name = "node.status"

  let descriptor: Int32
  /// Whether a client is waiting that the system could not accept.
  private(set) var isFull = false
  private let file: SocketFile
  private let folder: Int32

  /// Listens in `directory`, the folder of this process's store. Nil when it cannot.
  init?(directory: String) {
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard folder >= 0 else { return nil }
    // The folder's path may be too long for a socket address, and may later lead to another folder.
    guard let (descriptor, file) = try? SocketFile.bind("/proc/self/fd/\(folder)/\(Self.name)") else {
      close(folder)
      return nil
    }
    (self.descriptor, self.file, self.folder) = (descriptor, file, folder)
    // From here on, `deinit` closes both descriptors.
    if listen(descriptor, 16) != 0 { return nil }
  }

  deinit {
    file.remove()
    close(descriptor)
    close(folder)
  }

  func accept() -> Int32? {
    let client = Glibc.accept(descriptor, nil, nil)
    isFull = client < 0 && ![EAGAIN, ECONNABORTED, EINTR].contains(errno)
    guard client >= 0 else { return nil }
    _ = fcntl(client, F_SETFD, FD_CLOEXEC)
    _ = fcntl(client, F_SETFL, O_NONBLOCK)
    return client
  }

  /// Sends as much of the answer as the socket accepts at once, then closes it.
  static func answer(_ client: Int32, _ object: JSONObject) {
    let bytes = JSON.object(object).utf8()
    var start = 0
    while start < bytes.count {
      let count = bytes.withUnsafeBytes {
        send(client, $0.baseAddress! + start, $0.count - start, Int32(MSG_NOSIGNAL))
      }
      if count <= 0 { break }
      start += count
    }
    close(client)
  }
}

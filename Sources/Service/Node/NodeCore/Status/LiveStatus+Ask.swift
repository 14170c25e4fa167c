import Glibc
import JSON

/// Asks the running node of a store through the socket beside the store.
extension LiveStatus {
  /// The result of a request.
  package enum Answer {
    case none
    /// A node is running, but it did not answer in time: it hangs or was stopped.
    case silence
    case status(LiveStatus)

    package var status: LiveStatus? { if case .status(let status) = self { status } else { nil } }

    /// What to wait for when the node is running but does not answer.
    package func silence(processID: Int32?) -> NodeWait? {
      guard case .silence = self else { return nil }
      let process = processID.map { ", process \($0)," } ?? ""
      return NodeWait(.node, "the running node\(process) to answer: the process is suspended or busy")
    }
  }

  package static func ask(directory: String, timeoutMilliseconds: Int32) -> Answer {
    guard NodeLock.holder(directory: directory) != nil, let descriptor = connect(directory, timeoutMilliseconds) else {
      return .none
    }
    guard descriptor >= 0 else { return .silence }
    defer { close(descriptor) }
    guard let bytes = read(descriptor, timeoutMilliseconds) else { return .silence }
    // A node that is shutting down may send nothing.
    return (try? JSON(parsing: bytes)).map { .status(LiveStatus($0)) } ?? .none
  }

  /// Tells the running node that a command waits for a signature, so that the indexers vote at once.
  ///
  /// The node takes every connection to its status socket for such a request. A command that asks for the status while it
  /// waits need not call this method. If no node listens, nobody could vote anyway.
  package static func requestVotes(directory: String) {
    if let descriptor = connect(directory, 1), descriptor >= 0 { close(descriptor) }
  }

  /// Connects to the socket beside the store.
  ///
  /// - Returns: the socket; nil when no node listens there, -1 when the node accepts no more connections.
  private static func connect(_ directory: String, _ timeoutMilliseconds: Int32) -> Int32? {
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard folder >= 0 else { return nil }
    defer { close(folder) }
    let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return nil }
    // Earlier clients of a stopped node may have filled its queue, so limit how long connecting may take.
    var time = timeval(
      tv_sec: Int(timeoutMilliseconds / 1_000), tv_usec: max(1, Int(timeoutMilliseconds % 1_000) * 1_000))
    setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &time, socklen_t(MemoryLayout<timeval>.size))
    // The folder's path may be too long for a socket address.
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: "/proc/self/fd/\(folder)/node.status".utf8) }
    let code = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
    if code == 0 { return descriptor }
    let isFull = errno == EAGAIN
    close(descriptor)
    return isFull ? -1 : nil
  }

  /// The complete answer; nil when the node stops sending before the end.
  private static func read(_ descriptor: Int32, _ timeoutMilliseconds: Int32) -> [UInt8]? {
    var answer: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    // A status is small, so stop reading if another program sends without end.
    while answer.count < 64 << 20 {
      var item = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
      guard poll(&item, 1, timeoutMilliseconds) > 0 else { return nil }
      let count = Glibc.read(descriptor, &buffer, buffer.count)
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { return answer }
      answer += buffer[..<count]
    }
    return nil
  }
}

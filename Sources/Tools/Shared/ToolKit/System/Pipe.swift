import Glibc

/// A pipe whose ends child processes do not inherit.
public struct Pipe: Sendable {
  public let readEnd: Int32
  public let writeEnd: Int32

  /// Creates a pipe; nil when the system has no descriptors left.
  public init?() {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0 else { return nil }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    (readEnd, writeEnd) = (ends[0], ends[1])
  }

  /// Makes reads and writes return at once.
  public func setNonblocking() { for end in [readEnd, writeEnd] { _ = fcntl(end, F_SETFL, O_NONBLOCK) } }

  /// Appends the available bytes of a nonblocking pipe to `bytes`; false at its end.
  package static func read(_ end: Int32, into bytes: inout [UInt8]) -> Bool {
    withUnsafeTemporaryAllocation(byteCount: 1 << 16, alignment: 16) { buffer in
      let count = Glibc.read(end, buffer.baseAddress, buffer.count)
      if count > 0 { bytes.append(contentsOf: buffer[..<count]) }
      return count > 0 || count < 0 && (errno == EAGAIN || errno == EINTR)
    }
  }

  /// Closes both ends. Call it only once, since the system may reuse the descriptors.
  public func close() {
    Glibc.close(readEnd)
    Glibc.close(writeEnd)
  }
}

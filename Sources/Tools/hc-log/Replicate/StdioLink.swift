import Glibc
import ToolKit

/// Standard input and output as the two directions of a connection, without blocking.
///
/// For sockets, a flag of each call prevents blocking. Other descriptors get the flag `O_NONBLOCK`, which they share
/// with every process that has them open, so it is restored at the end.
final class StdioLink {
  enum Read {
    case bytes(Int)
    case nothing
    case end
  }

  static let input: Int32 = 0
  static let output: Int32 = 1
  private let isSocket: (input: Bool, output: Bool)
  private let flags: (input: Int32, output: Int32)
  private var isOutputClosed = false
  /// `F_SETPIPE_SZ`, which Swift's import of the C library lacks.
  private static let setPipeSize: Int32 = 1031

  init() throws(ToolError) {
    for (descriptor, name) in [(Self.input, "input"), (Self.output, "output")] {
      if isatty(descriptor) == 1 {
        throw ToolError(
          .usage, "standard \(name) is a terminal, but --stdio needs a pipe or a socket to another process",
          hint: "for example: "
            + "`socat EXEC:'hc-log replicate --stdio …' EXEC:'ssh HOST hc-log replicate --stdio --initiator …'`")
      }
      if fcntl(descriptor, F_GETFL) < 0 { throw .system("cannot use standard \(name)", errno) }
    }
    signal(SIGPIPE, SIG_IGN)
    isSocket = (Self.isSocket(Self.input), Self.isSocket(Self.output))
    flags = (fcntl(Self.input, F_GETFL), fcntl(Self.output, F_GETFL))
    if !isSocket.input { _ = fcntl(Self.input, F_SETFL, flags.input | O_NONBLOCK) }
    if !isSocket.output {
      _ = fcntl(Self.output, F_SETFL, flags.output | O_NONBLOCK)
      // A larger pipe buffer saves context switches. The system may limit its size.
      _ = fcntl(Self.output, Self.setPipeSize, 1 << 20)
    }
  }

  private static func isSocket(_ descriptor: Int32) -> Bool {
    var status = stat()
    return fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFSOCK
  }

  /// Reads the available bytes into `buffer`.
  ///
  /// - Throws: when the system reports an error.
  func read(into buffer: UnsafeMutableRawBufferPointer) throws(ToolError) -> Read {
    let count =
      isSocket.input
      ? recv(Self.input, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT))
      : Glibc.read(Self.input, buffer.baseAddress, buffer.count)
    if count > 0 { return .bytes(count) }
    if count == 0 { return .end }
    switch errno {
    case EAGAIN, EINTR: return .nothing
    case ECONNRESET: return .end
    default: throw .system("cannot read from standard input", errno)
    }
  }

  /// Writes as many bytes as the descriptor takes.
  ///
  /// - Returns: their number; nil when the reader has closed the pipe.
  func write(_ bytes: UnsafeRawBufferPointer) throws(ToolError) -> Int? {
    guard !isOutputClosed else { return nil }
    var done = 0
    while done < bytes.count {
      let rest = UnsafeRawBufferPointer(rebasing: bytes[done...])
      let count =
        isSocket.output
        ? send(Self.output, rest.baseAddress, rest.count, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL))
        : Glibc.write(Self.output, rest.baseAddress, rest.count)
      if count >= 0 {
        done += count
        continue
      }
      switch errno {
      case EINTR: continue
      case EAGAIN: return done
      case EPIPE, ECONNRESET: return nil
      default: throw .system("cannot write to standard output", errno)
      }
    }
    return done
  }

  /// Closes the output, so that the other side sees its end.
  func closeOutput() {
    guard !isOutputClosed else { return }
    isOutputClosed = true
    if isSocket.output {
      shutdown(Self.output, Int32(SHUT_WR))
    } else {
      _ = fcntl(Self.output, F_SETFL, flags.output)
      // Keep the descriptor in use, so that no other file gets its number.
      let null = open("/dev/null", O_WRONLY | O_CLOEXEC)
      if null >= 0 {
        dup2(null, Self.output)
        close(null)
      }
    }
  }

  func restore() {
    if !isSocket.input { _ = fcntl(Self.input, F_SETFL, flags.input) }
    if !isSocket.output, !isOutputClosed { _ = fcntl(Self.output, F_SETFL, flags.output) }
  }
}

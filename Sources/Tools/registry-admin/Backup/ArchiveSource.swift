import Glibc
import ToolKit

/// Reads a backup from a file or from standard input.
final class ArchiveSource {
  private let descriptor: Int32
  private let path: String

  /// - Parameter path: `-` for standard input.
  init(_ path: String) throws {
    self.path = path == "-" ? "standard input" : path
    try OutputGuard.willRead(path)
    if path == "-" { Messages.awaitTyping() }
    descriptor = path == "-" ? 0 : open(path, O_RDONLY | O_CLOEXEC)
    if descriptor < 0 { throw ToolError.system("cannot read \(path)", errno) }
  }

  deinit { if descriptor > 0 { close(descriptor) } }

  /// Reads the next bytes into `buffer`. Returns their number, which is 0 at the end.
  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    try System.receive(descriptor, path) { Glibc.read(descriptor, buffer.baseAddress, buffer.count) }
  }
}

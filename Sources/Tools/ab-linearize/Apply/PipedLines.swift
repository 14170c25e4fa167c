import Glibc
import ToolKit

/// Reads lines from standard input as they arrive.
struct PipedLines {
  private var rest: [UInt8] = []
  private(set) var isAtEnd = false
  /// The longest line: it must fit into a block together with the message's other fields.
  private static let lineLimit = 15 << 20

  /// Reads once, and returns the complete lines. At the end of the input, the last line may lack its line feed.
  mutating func read() throws -> [[UInt8]] {
    var lines: [[UInt8]] = []
    let count = withUnsafeTemporaryAllocation(byteCount: 1 << 16, alignment: 16) { buffer in
      let count = Glibc.read(0, buffer.baseAddress, buffer.count)
      if count > 0 { rest.append(contentsOf: buffer[..<count]) }
      return count
    }
    if count < 0 {
      if errno == EINTR || errno == EAGAIN { return [] }
      throw ToolError.system("cannot read standard input", errno)
    }
    var start = 0
    while let end = rest[start...].firstIndex(of: 10) {
      lines.append(Array(rest[start..<end]))
      start = end + 1
    }
    rest.removeFirst(start)
    if count == 0 {
      isAtEnd = true
      if !rest.isEmpty { lines.append(rest) }
      rest = []
    }
    if rest.count > Self.lineLimit {
      throw ToolError(.usage, "a line of the input is longer than the limit of \(Self.lineLimit) bytes")
    }
    if lines.contains(where: \.isEmpty) {
      throw ToolError(
        .usage, "the input has an empty line, and an empty value cannot be appended",
        hint: "`grep .` removes empty lines")
    }
    return lines
  }
}

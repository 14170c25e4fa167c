import Glibc

/// Splits the output of a child process into lines.
package struct LineBuffer {
  package struct TooLong: Error {}

  private let limit: Int
  private var bytes: [UInt8] = []
  private var start = 0
  private var searched = 0

  /// - Parameter limit: the longest line in bytes.
  package init(limit: Int) { self.limit = limit }

  /// The number of bytes that follow the last line taken.
  package var count: Int { bytes.count - start }

  /// Whether the buffer holds more bytes than the longest line may have.
  package var isFull: Bool { count > limit }

  package var hasLine: Bool { bytes[start...].last == 10 || bytes[start...].contains(10) }

  /// Reads the available bytes; false at the end of the pipe.
  package mutating func read(_ descriptor: Int32) -> Bool { Pipe.read(descriptor, into: &bytes) }

  /// Takes the next complete line, without its line feed; nil when none is complete.
  package mutating func next() throws(TooLong) -> [UInt8]? {
    let from = max(start, searched)
    let found = bytes.withUnsafeBufferPointer { bytes -> Int? in
      guard from < bytes.count, let base = bytes.baseAddress,
        let hit = memchr(base + from, 10, bytes.count - from)
      else { return nil }
      return UnsafeRawPointer(hit) - UnsafeRawPointer(base)
    }
    guard let end = found else {
      searched = bytes.count
      if isFull { throw TooLong() }
      return nil
    }
    guard end - start <= limit else { throw TooLong() }
    let line = Array(bytes[start..<end])
    start = end + 1
    if start == bytes.count {
      bytes.removeAll(keepingCapacity: bytes.capacity <= 4 << 20)
      (start, searched) = (0, 0)
    } else if start > 1 << 20, start * 2 > bytes.count {
      bytes.removeFirst(start)
      (start, searched) = (0, 0)
    }
    return line
  }
}

/// The last part of a child's standard error, which usually says why it failed.
package struct ErrorTail {
  private static let byteCount = 4096

  private var bytes: [UInt8] = []

  package init() {}

  /// Reads the available bytes; false at the end of the pipe.
  package mutating func read(_ descriptor: Int32) -> Bool {
    defer { if bytes.count > 2 * Self.byteCount { bytes.removeFirst(bytes.count - Self.byteCount) } }
    return Pipe.read(descriptor, into: &bytes)
  }

  /// The last `count` lines that are not blank.
  ///
  /// - Parameter limit: the largest number of bytes kept of each line.
  package func lines(_ count: Int, limit: Int) -> [String] {
    let lines = bytes.suffix(Self.byteCount).split { $0 == 10 || $0 == 13 }.filter { line in line.contains { $0 > 32 } }
    return lines.suffix(count).map { String(decoding: $0.prefix(limit), as: UTF8.self) }
  }
}

import Glibc

/// Standard error of a daemon, whose work must not wait for a stopped terminal or a program that hangs. Messages that
/// cannot be written are dropped and counted.
struct UnreadOutput {
  /// A pipe that is ready for writing accepts this many bytes without blocking.
  private static let portion = 4096
  /// How long to wait for a slow reader.
  private static let patienceMilliseconds: Int32 = 20

  private let descriptor: Int32
  private var lostCount = 0
  /// Whether the last message was written only in part.
  private var isCut = false

  init(_ descriptor: Int32) { self.descriptor = descriptor }

  /// Writes lines, preceded by the number of messages that were dropped before.
  mutating func write(_ text: String) {
    var lines = text
    if lostCount > 0 {
      let note = "messages were dropped, because nothing was reading this output"
      lines =
        text.hasPrefix("{")
        ? "{\"event\":\"left-out\",\"count\":\(lostCount)}\n" + text
        : "\(Messages.tool): \(lostCount) \(note)\n" + text
    }
    if isCut { lines = "\n" + lines }
    let written = lines.withUTF8 { put(UnsafeRawBufferPointer($0)) }
    if written == lines.utf8.count {
      (lostCount, isCut) = (0, false)
    } else {
      lostCount += 1
      isCut = isCut || written > 0
    }
  }

  /// - Returns: the number of bytes written.
  private func put(_ bytes: UnsafeRawBufferPointer) -> Int {
    var start = 0
    while start < bytes.count {
      var item = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
      guard poll(&item, 1, lostCount == 0 ? Self.patienceMilliseconds : 0) > 0 else { return start }
      let end = min(start + Self.portion, bytes.count)
      // When the reader has closed its end, the message cannot reach anyone, so it counts as written.
      if System.writeAll(descriptor, UnsafeRawBufferPointer(rebasing: bytes[start..<end])) != 0 { return bytes.count }
      start = end
    }
    return start
  }
}

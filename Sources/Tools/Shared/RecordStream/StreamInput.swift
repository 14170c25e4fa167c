import Glibc
import ToolKit

/// A buffered window that moves over the bytes of a descriptor. It grows only as bytes arrive.
struct StreamInput: ~Copyable {
  private static let initialSize = 1 << 18
  /// `F_SETPIPE_SZ` of Linux, which the C library does not export to Swift.
  private static let setPipeSize: Int32 = 1031

  private let descriptor: Int32
  private let name: String
  private let closes: Bool
  private var memory = UnsafeMutableRawBufferPointer.allocate(byteCount: initialSize, alignment: 16)
  private var start = 0
  private var end = 0
  private var isAtEnd = false
  /// The position of the window in the stream.
  private(set) var offset: UInt64 = 0

  /// Reads from an open descriptor; messages call it `name`.
  init(descriptor: Int32, name: String, closes: Bool) {
    self.descriptor = descriptor
    self.name = name
    self.closes = closes
    // With a larger pipe buffer, both ends wait less often. The system may refuse it, which does no harm.
    _ = fcntl(descriptor, StreamInput.setPipeSize, Int32(1 << 20))
  }

  deinit {
    memory.deallocate()
    if closes { close(descriptor) }
  }

  /// The bytes that were read but not yet consumed; valid until the next mutating call.
  var window: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: memory[start..<end]) }

  var count: Int { end - start }

  /// The first byte of the window, which must not be empty.
  var first: UInt8 { memory[start] }

  mutating func consume(_ count: Int) {
    start += count
    offset += UInt64(count)
  }

  var isReadable: Bool {
    if isAtEnd { return true }
    var query = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    return poll(&query, 1, 0) > 0
  }

  func find(_ byte: UInt8, from index: Int) -> Int? {
    guard start + index < end, let base = memory.baseAddress else { return nil }
    guard let hit = memchr(base + start + index, Int32(byte), end - start - index) else { return nil }
    return UnsafeMutableRawPointer(hit) - base - start
  }

  /// Makes the window at least `count` bytes long; false when the stream ends first.
  mutating func need(_ count: Int) throws(ToolError) -> Bool {
    while self.count < count { if try !fill() { return false } }
    return true
  }

  /// Reads more bytes into the window; false at the end of the stream.
  mutating func fill() throws(ToolError) -> Bool {
    if isAtEnd { return false }
    makeRoom()
    let count = try System.receive(descriptor, name) {
      read(descriptor, memory.baseAddress.unsafelyUnwrapped + end, memory.count - end)
    }
    end += count
    isAtEnd = count == 0
    return !isAtEnd
  }

  private mutating func makeRoom() {
    if start == end {
      start = 0
      end = 0
    }
    guard end == memory.count, let base = memory.baseAddress else { return }
    if start > 0 {
      memmove(base, base + start, end - start)
    } else {
      let larger = UnsafeMutableRawBufferPointer.allocate(byteCount: 2 * memory.count, alignment: 16)
      larger.copyMemory(from: UnsafeRawBufferPointer(rebasing: memory[..<end]))
      memory.deallocate()
      memory = larger
    }
    end -= start
    start = 0
  }
}

/// Collects the bytes that a protocol has to send, to be taken all at once.
///
/// The buffer keeps up to ``keptCapacity`` bytes of memory for its next use, so steady traffic allocates nothing.
public struct OutputBuffer: Sendable {
  /// Number of bytes collected. The storage is longer, so appending only copies. The rest of it is never read.
  public private(set) var count = 0
  private var storage: [UInt8] = []

  /// The most memory, in bytes, that ``removeAll()`` keeps.
  public static let keptCapacity = 1 << 18

  /// Creates an empty buffer that holds no memory.
  public init() {}

  /// Whether the buffer is empty.
  public var isEmpty: Bool { count == 0 }

  /// Appends `byteCount` bytes. `body` must write all of them.
  public mutating func append(byteCount: Int, _ body: (UnsafeMutableRawBufferPointer) -> Void) {
    guard byteCount > 0 else { return }
    if storage.count - count < byteCount { grow(byteCount) }
    let start = count
    count += byteCount
    storage.withUnsafeMutableBytes { body(UnsafeMutableRawBufferPointer(rebasing: $0[start..<start + byteCount])) }
  }

  /// Replaces `byteCount` bytes at `start`. `body` must write exactly as many.
  public mutating func overwrite(at start: Int, byteCount: Int, encoding body: (inout Writer) -> Void) {
    precondition(start >= 0 && byteCount > 0 && start + byteCount <= count, "only collected bytes can be replaced")
    storage.withUnsafeMutableBytes { bytes in
      guard let base = bytes.baseAddress else { return }
      var writer = Writer(base: base + start, capacity: byteCount)
      body(&writer)
      precondition(writer.position == byteCount, "encoded size differs from the measured size")
    }
  }

  /// Appends `byteCount` bytes. `body` must write exactly as many.
  public mutating func append(byteCount: Int, encoding body: (inout Writer) -> Void) {
    append(byteCount: byteCount) { target in
      guard let base = target.baseAddress else { return }
      var writer = Writer(base: base, capacity: byteCount)
      body(&writer)
      precondition(writer.position == byteCount, "encoded size differs from the measured size")
    }
  }

  /// Appends bytes as they are.
  public mutating func append(_ bytes: [UInt8]) { bytes.withUnsafeBytes { append($0) } }

  /// Appends bytes as they are.
  public mutating func append(_ bytes: UnsafeRawBufferPointer) {
    append(byteCount: bytes.count) { $0.copyMemory(from: bytes) }
  }

  private mutating func grow(_ byteCount: Int) {
    let needed = max(count + byteCount, storage.count * 2, 512)
    // Every large message makes the buffer grow, so zeroing the new memory would cost as much as filling it.
    storage = [UInt8](unsafeUninitializedCapacity: needed) { [storage, count] new, length in
      _ = new.initialize(fromContentsOf: storage[..<count])
      length = needed
    }
  }

  /// Hands the bytes to `body` without a copy.
  public func withUnsafeBytes<R, E: Error>(_ body: (UnsafeRawBufferPointer) throws(E) -> R) throws(E) -> R {
    try storage.withUnsafeBufferPointer { bytes throws(E) in
      try body(UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[..<count])))
    }
  }

  /// A copy of the bytes.
  public var bytes: [UInt8] { Array(storage[..<count]) }

  /// Removes all bytes.
  public mutating func removeAll() {
    count = 0
    if storage.count > Self.keptCapacity { storage = [] }
  }
}

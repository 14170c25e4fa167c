/// The bytes that were written to a stream and that the peer has not acknowledged. Each byte keeps its position in the
/// stream, so that it can be sent again.
struct ByteRing {
  /// The position of the first byte that is kept.
  private(set) var start: UInt64 = 0
  /// The position after the last byte.
  private(set) var end: UInt64 = 0
  /// A power of two in length, or empty.
  private var storage: [UInt8] = []

  /// The most memory, in bytes, that an empty ring keeps.
  private static let keptCapacity = 1 << 18

  var count: Int { Int(end - start) }

  mutating func append(_ bytes: UnsafeRawBufferPointer) {
    guard !bytes.isEmpty else { return }
    if count + bytes.count > storage.count { grow(to: count + bytes.count) }
    let position = Int(truncatingIfNeeded: end) & (storage.count - 1)
    let first = min(bytes.count, storage.count - position)
    storage.withUnsafeMutableBytes { target in
      UnsafeMutableRawBufferPointer(rebasing: target[position..<position + first])
        .copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[..<first]))
      if first < bytes.count { target.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[first...])) }
    }
    end += UInt64(bytes.count)
  }

  /// Forgets the bytes before `position`.
  mutating func remove(before position: UInt64) {
    start = max(start, position)
    if start == end, storage.count > Self.keptCapacity { storage = [] }
  }

  /// Copies the bytes from `position` on into `target`.
  func copy(from position: UInt64, to target: UnsafeMutableRawBufferPointer) {
    precondition(position >= start && position + UInt64(target.count) <= end, "only kept bytes can be copied")
    guard !target.isEmpty else { return }
    let index = Int(truncatingIfNeeded: position) & (storage.count - 1)
    let first = min(target.count, storage.count - index)
    storage.withUnsafeBytes { source in
      target.copyMemory(from: UnsafeRawBufferPointer(rebasing: source[index..<index + first]))
      if first < target.count {
        UnsafeMutableRawBufferPointer(rebasing: target[first...])
          .copyMemory(from: UnsafeRawBufferPointer(rebasing: source[..<(target.count - first)]))
      }
    }
  }

  private mutating func grow(to byteCount: Int) {
    var capacity = max(4096, storage.count)
    while capacity < byteCount { capacity *= 2 }
    let grown = [UInt8](unsafeUninitializedCapacity: capacity) { target, initialized in
      target.initialize(repeating: 0)
      initialized = capacity
      let bytes = UnsafeMutableRawBufferPointer(target)
      // The bytes keep their positions modulo the new capacity.
      var position = start
      while position < end {
        let index = Int(truncatingIfNeeded: position) & (capacity - 1)
        let part = min(Int(end - position), capacity - index)
        copy(from: position, to: UnsafeMutableRawBufferPointer(rebasing: bytes[index..<index + part]))
        position += UInt64(part)
      }
    }
    storage = grown
  }
}

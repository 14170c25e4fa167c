#if canImport(Glibc)
internal import Glibc
#endif

/// A key of a tree node: the block that holds it, and its bytes if they were read.
struct TreeKey {
  let sequence: UInt64
  var bytes: [UInt8]?
}

/// The keys of a tree node in ascending order. Their bytes are read when a search needs them.
///
/// Nodes are nearly all that a bee keeps in memory, so the bytes of all keys of a node share one buffer.
struct KeyList {
  private struct Slot {
    let sequence: UInt64
    /// Where the bytes of the key end in the buffer, and, in the lowest bit, whether they were read.
    var end: UInt64

    var isLoaded: Bool { end & 1 == 1 }
    var offset: Int { Int(end >> 1) }
  }

  private var slots: [Slot] = []
  private var buffer: [UInt8] = []

  /// Makes a list of keys whose bytes were not read.
  init(sequences: [UInt64] = []) { slots = sequences.map { Slot(sequence: $0, end: 0) } }

  var count: Int { slots.count }
  var isEmpty: Bool { slots.isEmpty }
  /// The memory in use, in bytes.
  var size: Int { 64 + 16 * slots.capacity + buffer.capacity }

  @inline(__always)
  func sequence(_ index: Int) -> UInt64 { slots[index].sequence }

  @inline(__always)
  func forEachSequenceInReverse(_ body: (UInt64) -> Void) {
    for slot in slots.reversed() { body(slot.sequence) }
  }

  func isLoaded(_ index: Int) -> Bool { slots[index].isLoaded }

  @inline(__always)
  private func range(_ index: Int) -> Range<Int> { (index == 0 ? 0 : slots[index - 1].offset)..<slots[index].offset }

  subscript(index: Int) -> TreeKey {
    get {
      TreeKey(sequence: slots[index].sequence, bytes: slots[index].isLoaded ? Array(buffer[range(index)]) : nil)
    }
    set {
      let old = range(index)
      slots[index] = Slot(sequence: newValue.sequence, end: slots[index].end & ~1)
      store(newValue.bytes, in: index, replacing: old)
    }
  }

  // MARK: Searching

  /// Finds a key, or the position to insert it at.
  ///
  /// - Parameter load: reads the key that a block holds.
  @inline(__always)
  mutating func search(_ key: [UInt8], load: (UInt64) throws -> [UInt8]) throws -> (isHit: Bool, index: Int) {
    var open = 0..<slots.count
    while true {
      switch narrow(&open, to: key) {
      case .hit(let index): return (true, index)
      case .gap(let index): return (false, index)
      case .unread(let index): try read(index, load)
      }
    }
  }

  /// Where a search among the keys in memory has ended.
  private enum Stop {
    case hit(Int)
    case gap(Int)
    /// At a key whose bytes must be read first.
    case unread(Int)
  }

  /// Halves the positions that a key may have, for as long as that needs no reading.
  @inline(__always)
  private func narrow(_ open: inout Range<Int>, to key: [UInt8]) -> Stop {
    key.withUnsafeBytes { key in
      buffer.withUnsafeBytes { buffer in
        while !open.isEmpty {
          let middle = (open.lowerBound + open.upperBound) >> 1
          guard slots[middle].isLoaded else { return .unread(middle) }
          let order = compareBytes(key, UnsafeRawBufferPointer(rebasing: buffer[range(middle)]))
          if order == 0 { return .hit(middle) }
          open = order < 0 ? open.lowerBound..<middle : middle + 1..<open.upperBound
        }
        return .gap(open.lowerBound)
      }
    }
  }

  /// The bytes of a key. `load` reads them if that has not happened yet.
  mutating func bytes(_ index: Int, load: (UInt64) throws -> [UInt8]) throws -> [UInt8] {
    if !slots[index].isLoaded { try read(index, load) }
    return Array(buffer[range(index)])
  }

  private mutating func read(_ index: Int, _ load: (UInt64) throws -> [UInt8]) throws {
    let bytes = try load(slots[index].sequence)
    store(bytes, in: index, replacing: range(index))
  }

  // MARK: Changing

  mutating func insert(_ key: TreeKey, at index: Int) {
    let start = index == 0 ? 0 : slots[index - 1].offset
    slots.insert(Slot(sequence: key.sequence, end: UInt64(start) << 1), at: index)
    store(key.bytes, in: index, replacing: start..<start)
  }

  mutating func append(_ key: TreeKey) { insert(key, at: count) }

  mutating func append(contentsOf other: KeyList) {
    let start = UInt64(buffer.count) << 1
    buffer += other.buffer
    slots += other.slots.map { Slot(sequence: $0.sequence, end: $0.end + start) }
  }

  @discardableResult
  mutating func remove(at index: Int) -> TreeKey {
    let key = self[index]
    store(nil, in: index, replacing: range(index))
    slots.remove(at: index)
    return key
  }

  mutating func removeFirst() -> TreeKey { remove(at: 0) }
  mutating func removeLast() -> TreeKey { remove(at: count - 1) }

  /// Removes the last keys and returns them as a list.
  mutating func split(last count: Int) -> KeyList {
    var right = KeyList()
    let first = slots.count - count
    let start = range(first).lowerBound
    right.buffer = Array(buffer[start...])
    right.slots = slots[first...].map { Slot(sequence: $0.sequence, end: $0.end - UInt64(start) << 1) }
    buffer.removeSubrange(start...)
    slots.removeSubrange(first...)
    return right
  }

  /// Stores the bytes of one key in place of others, and moves the keys after it.
  private mutating func store(_ bytes: [UInt8]?, in index: Int, replacing old: Range<Int>) {
    let added = (bytes?.count ?? 0) - old.count
    // Growing by exactly what is needed instead of doubling keeps nodes small.
    if added > 0 { buffer.reserveCapacity(buffer.count + added) }
    if let bytes, !bytes.isEmpty || !old.isEmpty {
      buffer.replaceSubrange(old, with: bytes)
    } else if !old.isEmpty {
      buffer.removeSubrange(old)
    }
    slots[index].end = UInt64(old.upperBound + added) << 1 | (bytes == nil ? 0 : 1)
    if added != 0 {
      for next in (index + 1)..<max(index + 1, slots.count) {
        slots[next].end = UInt64(slots[next].offset + added) << 1 | slots[next].end & 1
      }
    }
  }
}

/// Compares keys by unsigned bytes, a shorter key before those that begin with it. The result is negative, zero or
/// positive when `a` sorts before, with or after `b`.
@inline(__always)
func compareBytes(_ a: UnsafeRawBufferPointer, _ b: UnsafeRawBufferPointer) -> Int {
  if let first = a.baseAddress, let second = b.baseAddress {
    let order = memcmp(first, second, min(a.count, b.count))
    if order != 0 { return Int(order) }
  }
  return a.count - b.count
}

/// Compares keys as ``compareBytes(_:_:)`` does.
func compareKeys(_ a: [UInt8], _ b: [UInt8]) -> Int {
  a.withUnsafeBytes { a in b.withUnsafeBytes { b in compareBytes(a, b) } }
}

/// Encodes put and delete blocks.
///
/// A field begins with the length of its content. So the encoder writes a block from its end to its start, and knows
/// each length when it needs it. A put has hundreds of numbers, and an array would check its storage for each byte, so the
/// encoder writes into plain memory.
struct BlockEncoder {
  /// The most bytes that a number takes.
  private static let numberSize = 10
  /// The most bytes that the tag and the length of a field take.
  private static let headSize = 1 + numberSize

  private let buffer: UnsafeMutableRawBufferPointer
  /// Where the bytes begin that are written so far.
  private var start: Int

  /// - Parameter levels: the tree nodes of the block, in order.
  static func encode(key: [UInt8], value: [UInt8]?, levels: [DraftNode]) -> [UInt8] {
    var capacity = 3 * headSize + key.count + (value?.count ?? 0)
    for node in levels {
      capacity += 3 * headSize + numberSize * (node.keys.count + 2 * node.children.count)
    }
    return withUnsafeTemporaryAllocation(byteCount: capacity, alignment: 1) { buffer in
      var encoder = BlockEncoder(buffer: buffer, start: capacity)
      if let value { encoder.prepend(field: 3, value) }
      encoder.prepend(field: 2, key)
      let endOfIndex = encoder.start
      for node in levels.reversed() { encoder.prepend(node) }
      encoder.prependHead(field: 1, endingAt: endOfIndex)
      return Array(UnsafeRawBufferPointer(rebasing: buffer[encoder.start..<capacity]))
    }
  }

  private mutating func prepend(_ node: DraftNode) {
    let endOfLevel = start
    node.children.withUnsafeBufferPointer { links in
      for index in links.indices.reversed() {
        prepend(UInt64(links[index].offset))
        prepend(links[index].sequence)
      }
    }
    if start < endOfLevel { prependHead(field: 2, endingAt: endOfLevel) }
    let endOfKeys = start
    node.keys.forEachSequenceInReverse { prepend($0) }
    if start < endOfKeys { prependHead(field: 1, endingAt: endOfKeys) }
    prependHead(field: 1, endingAt: endOfLevel)
  }

  private mutating func prepend(field: UInt8, _ bytes: [UInt8]) {
    let end = start
    let room = takeRoom(bytes.count)
    bytes.withUnsafeBytes { room.copyMemory(from: $0) }
    prependHead(field: field, endingAt: end)
  }

  /// Writes the tag and the length of a field whose content was just written.
  private mutating func prependHead(field: UInt8, endingAt end: Int) {
    prepend(UInt64(end - start))
    prepend(UInt64(Protobuf.tag(field)))
  }

  @inline(__always)
  private mutating func prepend(_ number: UInt64) {
    let room = takeRoom(Protobuf.size(number))
    var position = 0
    Protobuf.bytes(of: number) { byte in
      room[position] = byte
      position &+= 1
    }
  }

  @inline(__always)
  private mutating func takeRoom(_ count: Int) -> UnsafeMutableRawBufferPointer {
    precondition(count <= start, "the buffer has room for the largest encoding")
    start -= count
    return UnsafeMutableRawBufferPointer(start: buffer.baseAddress! + start, count: count)
  }
}

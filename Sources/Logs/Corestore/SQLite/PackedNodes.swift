import ByteCoding
import Hypercore

#if canImport(Glibc)
internal import Glibc
#endif

/// The rowids of entries: the area in the high bits, the block index in the low 40 bits.
enum BlockID {
  static let indexBits: UInt64 = 40
  /// All indexes are below this.
  static let limit: UInt64 = 1 << indexBits

  static func make(_ area: AreaID, _ index: UInt64) -> UInt64 { UInt64(area.rawValue) << indexBits | index }
  static func index(_ id: UInt64) -> UInt64 { id & (limit - 1) }
}

/// The stored form of an entry's tree nodes: by depth, the leaf first, 40 bytes each, with size (8 bytes, little
/// endian) and hash. A node that is not stored is all zero, or missing at the end.
enum PackedNodes {
  static let nodeSize = 40

  static func node(_ index: UInt64, in bytes: UnsafeRawBufferPointer) -> TreeNode? {
    let offset = Int(FlatTree.depth(index)) * nodeSize
    guard offset + nodeSize <= bytes.count else { return nil }
    let size = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    let hash = Fixed32 { $0.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[offset + 8..<offset + nodeSize])) }
    return hash == Fixed32() && size == 0 ? nil : TreeNode(index: index, size: size, hash: hash)
  }

  /// The stored node of an entry that covers the fewest blocks.
  static func lowest(ofEntry entry: UInt64, in bytes: UnsafeRawBufferPointer) -> TreeNode? {
    var index = 2 * entry
    while true {
      if let node = node(index, in: bytes) { return node }
      // The parent of a left child belongs to a later entry.
      guard FlatTree.sibling(index) < index else { return nil }
      index = FlatTree.parent(index)
    }
  }

  /// Whether an entry contains exactly this node.
  static func holds(_ node: TreeNode, _ bytes: UnsafeRawBufferPointer) -> Bool {
    let offset = Int(FlatTree.depth(node.index)) * nodeSize
    guard offset + nodeSize <= bytes.count, let stored = bytes.baseAddress else { return false }
    return stored.loadUnaligned(fromByteOffset: offset, as: UInt64.self) == node.size.littleEndian
      && node.hash.withUnsafeBytes { $0.baseAddress.map { memcmp($0, stored + offset + 8, 32) } == 0 }
  }

  static func put(_ node: TreeNode, into bytes: inout [UInt8]) {
    let offset = Int(FlatTree.depth(node.index)) * nodeSize
    if bytes.count < offset + nodeSize {
      bytes.append(contentsOf: repeatElement(0, count: offset + nodeSize - bytes.count))
    }
    bytes.withUnsafeMutableBytes { write(node, into: $0, at: offset) }
  }

  /// Calls `body` with the stored form of an entry's nodes, which must be given from the leaf upwards.
  static func withPacked(
    _ nodes: ArraySlice<TreeNode>, _ body: (UnsafeRawBufferPointer) throws(StoreError) -> Void
  ) throws(StoreError) {
    try withUnsafeTemporaryAllocation(byteCount: nodes.count * nodeSize, alignment: 8) { buffer in
      var offset = 0
      for node in nodes {
        write(node, into: buffer, at: offset)
        offset += nodeSize
      }
      return Result { () throws(StoreError) in try body(UnsafeRawBufferPointer(buffer)) }
    }.get()
  }

  private static func write(_ node: TreeNode, into buffer: UnsafeMutableRawBufferPointer, at offset: Int) {
    buffer.storeBytes(of: node.size.littleEndian, toByteOffset: offset, as: UInt64.self)
    node.hash.withUnsafeBytes {
      UnsafeMutableRawBufferPointer(rebasing: buffer[offset + 8..<offset + nodeSize]).copyMemory(from: $0)
    }
  }
}

package import ByteCoding

/// Consecutive blocks in their stored form, at least one, and their ``RangeProof``.
package struct Section {
  package let first: UInt64
  package let blocks: [ArraySlice<UInt8>]
  package let proof: [TreeNode]

  package init(first: UInt64, blocks: [ArraySlice<UInt8>], proof: [TreeNode]) {
    (self.first, self.blocks, self.proof) = (first, blocks, proof)
  }

  package var range: Range<UInt64> { first..<first + UInt64(blocks.count) }
}

/// Archives and peers code a section alike: `uint count ‖ array node ‖ count × uint size ‖ the blocks`.
extension Section {
  package static func encode(_ blocks: [ArraySlice<UInt8>], proof: [TreeNode], into writer: inout Writer) {
    writer.uint(UInt64(blocks.count))
    writer.array(proof)
    for block in blocks { writer.uint(UInt64(block.count)) }
    for block in blocks { writer.raw(Array(block)) }
  }

  /// Decodes all of `bytes`. The blocks are slices of it.
  package static func decode(
    _ bytes: ArraySlice<UInt8>
  ) throws(DecodingError) -> (blocks: [ArraySlice<UInt8>], proof: [TreeNode]) {
    var reader = Reader(bytes.span.bytes)
    let count = try reader.count()
    guard count > 0 else { throw .invalid("the section contains no blocks") }
    let proof = try reader.array(of: TreeNode.self, minimumSize: 34)
    var sizes: [Int] = []
    for _ in 0..<count {
      let size = try reader.uint()
      guard size <= UInt64(Hypercore.maximumBlockSize) else { throw .numberTooLarge(size) }
      sizes.append(Int(size))
    }
    let total = sizes.reduce(0, +)
    guard total == reader.remaining else {
      throw .invalid("the section declares \(total) bytes of blocks, but contains \(reader.remaining)")
    }
    var start = bytes.startIndex + reader.position
    let blocks = sizes.map { size in
      defer { start += size }
      return bytes[start..<start + size]
    }
    return (blocks, proof)
  }
}

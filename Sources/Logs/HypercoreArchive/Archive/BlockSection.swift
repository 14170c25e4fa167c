internal import ByteCoding
public import Hypercore

/// Consecutive blocks of a log, with their proof.
public struct BlockSection: Sendable {
  /// The index of the log in the archive, counted from 0.
  public let log: Int
  /// The index of the first block.
  public let first: UInt64
  /// The blocks, at least one.
  public let blocks: [ArraySlice<UInt8>]
  /// The neighbouring nodes that prove the blocks, see `RangeProof`.
  public let proof: [TreeNode]

  /// The indexes of the blocks.
  public var range: Range<UInt64> { first..<first + UInt64(blocks.count) }

  static func encode(log: Int, first: UInt64, blocks: [[UInt8]], proof: [TreeNode]) -> [UInt8] {
    Writer.bytes { writer in
      writer.uint8(HypercoreArchive.Kind.blocks)
      writer.uint(UInt64(log))
      writer.uint(first)
      Section.encode(blocks.map { $0[...] }, proof: proof, into: &writer)
    }
  }

  /// Decodes a section. Its blocks are slices of `content`.
  init(_ content: [UInt8]) throws(DecodingError) {
    var reader = Reader(content.span.bytes)
    guard try reader.uint8() == HypercoreArchive.Kind.blocks else {
      throw .invalid("expected a section of blocks, found another kind of section")
    }
    log = Int(truncatingIfNeeded: try reader.uint())
    first = try reader.uint()
    (blocks, proof) = try Section.decode(content[reader.position...])
    guard first <= maximumSafeInteger - UInt64(blocks.count) else { throw .numberTooLarge(first) }
  }
}

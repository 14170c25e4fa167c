import ByteCoding
import Hypercore

/// The payload of the extension by which two of our programs exchange many blocks with one proof. Others ignore it.
///
/// ```
/// 0 offer
/// 1 request   id ‖ fork ‖ first ‖ count ‖ length
/// 2 section   id ‖ count ‖ array node ‖ count × size ‖ the blocks
/// ```
///
/// Source: docs/reference/formats/wire.md §8.10.
enum SectionMessage {
  struct Request {
    let id: UInt64
    let fork: UInt64
    let blocks: Range<UInt64>
    /// The length of the tree whose roots the proof leads to.
    let length: UInt64
  }

  case offer
  case request(Request)
  /// The first of the requested blocks, at least one, and their `RangeProof`.
  case section(id: UInt64, blocks: [ArraySlice<UInt8>], proof: [TreeNode])

  static let name = "hypertools/sections"
  static let maximumCount: UInt64 = 4_096

  func encode(into writer: inout Writer) {
    switch self {
    case .offer: writer.uint(0)
    case .request(let request):
      let blocks = request.blocks
      for number in [1, request.id, request.fork, blocks.lowerBound, UInt64(blocks.count), request.length] {
        writer.uint(number)
      }
    case .section(let id, let blocks, let proof):
      for number in [2, id] { writer.uint(number) }
      Section.encode(blocks, proof: proof, into: &writer)
    }
  }

  /// Nil for a kind that a later version has added. The blocks are slices of `payload`.
  init?(_ payload: ArraySlice<UInt8>) throws(DecodingError) {
    var reader = Reader(payload.span.bytes)
    switch try reader.uint() {
    case 0: self = .offer
    case 1:
      let (id, fork, first) = (try reader.uint(), try reader.uint(), try reader.uint())
      let (count, length) = (try Self.count(&reader), try reader.uint())
      guard first < length, count <= length - first else {
        throw .invalid("a range of blocks extends beyond the end of its log")
      }
      self = .request(Request(id: id, fork: fork, blocks: first..<first + count, length: length))
    case 2:
      let id = try reader.uint()
      let section = payload.dropFirst(reader.position)
      // Before decoding, since a byte of the payload can stand for a whole block.
      _ = try Self.count(&reader)
      let (blocks, proof) = try Section.decode(section)
      self = .section(id: id, blocks: blocks, proof: proof)
    default: return nil
    }
  }

  private static func count(_ reader: inout Reader) throws(DecodingError) -> UInt64 {
    let count = try reader.uint()
    guard (1...maximumCount).contains(count) else {
      throw .invalid("a range of blocks has the invalid length \(count)")
    }
    return count
  }
}

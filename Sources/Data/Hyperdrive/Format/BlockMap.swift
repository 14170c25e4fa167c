import ByteCoding

/// The pieces of a file that shares blocks with its earlier versions.
///
/// Each block of the list is
///
/// ```
/// uint 0 (version) ‖ uint count ‖ count × ( uint block index ‖ uint length in bytes )
/// ```
///
/// The content is the blocks named, in this order. A block may occur more than once.
///
/// Source: docs/reference/formats/hyperdrive.md §5.4.
struct BlockMap: Hashable, Sendable {
  struct Piece: Hashable, Sendable {
    var block: UInt64
    var byteCount: UInt64
  }

  static let piecesPerBlock = 8192
  /// Readers refuse longer lists, so the content can have 524,288 pieces.
  static let blockLimit = 64

  var pieces: [Piece]

  /// The size of the content.
  var byteCount: UInt64 { pieces.reduce(0) { $0 &+ $1.byteCount } }

  init(_ pieces: [Piece]) { self.pieces = pieces }

  func blocks() throws(DriveError) -> [[UInt8]] {
    guard pieces.count <= Self.piecesPerBlock * Self.blockLimit else {
      throw .damagedBlockMap(reason: "a file can have at most \(Self.piecesPerBlock * Self.blockLimit) blocks")
    }
    return stride(from: 0, to: pieces.count, by: Self.piecesPerBlock).map { start in
      let pieces = pieces[start..<min(start + Self.piecesPerBlock, pieces.count)]
      return Writer.bytes { writer in
        writer.uint(0)
        writer.uint(UInt64(pieces.count))
        for piece in pieces {
          writer.uint(piece.block)
          writer.uint(piece.byteCount)
        }
      }
    }
  }

  /// Adds the pieces that a block of the list names.
  mutating func add(decoding block: [UInt8]) throws(DriveError) {
    do throws(DecodingError) {
      var reader = Reader(block.span.bytes)
      let version = try reader.uint()
      let count = try reader.uint()
      guard version == 0, count <= Self.piecesPerBlock else {
        throw .invalid(
          version == 0
            ? "a part of the list has too many items (\(count))" : "format version \(version) is not supported")
      }
      for _ in 0..<count { pieces.append(Piece(block: try reader.uint(), byteCount: try reader.uint())) }
    } catch {
      throw .damagedBlockMap(reason: "\(error)")
    }
  }
}

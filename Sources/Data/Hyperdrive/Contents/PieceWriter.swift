import ByteCoding
import Hypercore
import HypercoreCrypto

/// Appends the content of one file, except for pieces that its previous version already has.
///
/// Readers from before February 2026 take the list of pieces for the content. So write such files only on request.
struct PieceWriter {
  private let appender: ContentAppender
  private var known: [Fixed32: BlockMap.Piece] = [:]
  private var map = BlockMap([])

  /// - Parameter previous: the content of the previous version.
  init(_ appender: ContentAppender, previous: Content?) throws {
    self.appender = appender
    guard let previous else { return }
    for index in try previous.contentBlocks() {
      // A piece that was cleared here is written again.
      guard let piece = try appender.log.get(index) else { continue }
      known[Blake2b.hash(piece)] = BlockMap.Piece(block: index, byteCount: UInt64(piece.count))
    }
  }

  mutating func write(_ piece: [UInt8]) throws {
    let hash = Blake2b.hash(piece)
    let found: BlockMap.Piece
    if let known = known[hash] {
      found = known
    } else {
      found = BlockMap.Piece(block: appender.nextPlace().block, byteCount: UInt64(piece.count))
      try appender.append(piece)
      known[hash] = found
    }
    map.pieces.append(found)
  }

  mutating func finish() throws -> Blob {
    var writer = ContentWriter(appender)
    for block in try map.blocks() { try writer.write(block: block) }
    var blob = writer.blob
    blob.isBlockMap = true
    return blob
  }
}

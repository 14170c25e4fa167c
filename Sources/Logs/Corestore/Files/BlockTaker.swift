package import Hypercore

/// Puts blocks of a log into files as they arrive, before the storage would put them into the database.
///
/// A transaction that is rolled back leaves its bytes in the file. That does no harm: only blocks that the database
/// lists count.
package protocol BlockTaker {
  /// Returns where the block lies now; nil to leave it to the database.
  func take(_ block: StoredBlock) throws -> FiledBlocks?
  /// Called after the last block of a transaction.
  func didTake() throws
  /// A block that it has taken, if it still has the bytes: the file may not have them yet.
  func waitingBlock(_ index: UInt64) -> [UInt8]?
}

extension BlockTaker {
  package func waitingBlock(_ index: UInt64) -> [UInt8]? { nil }
}

extension FiledBlocks {
  /// Where a block belongs; nil if not among these. One of an unexpected size is not: its writer has cut the file in
  /// another way.
  package func spot(of block: StoredBlock, inFileOf byteCount: UInt64) -> FiledBlocks? {
    guard let spot = part(block.index..<block.index + 1), spot.offset < byteCount,
      UInt64(block.bytes.count) == min(file.blockByteCount, byteCount - spot.offset)
    else { return nil }
    return spot
  }
}

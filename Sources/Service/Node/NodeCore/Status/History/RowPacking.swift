import Corestore

/// Estimates the space that the rows of a log take in the file of the database.
///
/// SQLite puts most of a large row into pages of its own. The rest of that row, and all of a small row, share a page with other
/// rows. The end of such a page stays empty if the next row does not fit, so rows of 2,100 bytes take twice their size. Packing
/// a few rows of the log in the same way shows how much stays empty.
struct RowPacking {
  private static let pageByteCount: UInt64 = 4_096
  /// SQLite's own bytes in each row.
  private static let headerByteCount: UInt64 = 16
  /// The least that a large row keeps in a shared page, and the most that any row keeps there (sqlite.org/fileformat.html, 1.6).
  private static let sharedByteCounts: ClosedRange<UInt64> = 489...4_061

  private var fullPageCount: UInt64 = 0
  /// The bytes of the rows in those pages.
  private var packedByteCount: UInt64 = 0

  /// Packs rows that follow each other in the log.
  mutating func note(_ rows: [RowSize]) {
    var filled: UInt64 = 0
    for row in rows {
      let size = Self.sharedPart(of: Self.headerByteCount + row.hashByteCount + (row.blockByteCount ?? 0))
      if filled + size > Self.pageByteCount {
        fullPageCount += 1
        packedByteCount += filled
        filled = 0
      }
      filled += size
    }
  }

  /// The bytes that a row of this size takes, with its share of the empty space.
  func byteCount(ofRow size: UInt64) -> Double {
    guard fullPageCount > 0 else { return Double(size) }
    let emptyShare = Double(fullPageCount * Self.pageByteCount) / Double(packedByteCount) - 1
    return Double(size) + Double(Self.sharedPart(of: size)) * emptyShare
  }

  private static func sharedPart(of size: UInt64) -> UInt64 {
    guard size > sharedByteCounts.upperBound else { return size }
    let least = sharedByteCounts.lowerBound
    // Each page of its own begins with the number of the next page.
    let rest = least + (size - least) % (pageByteCount - 4)
    return sharedByteCounts.contains(rest) ? rest : least
  }
}

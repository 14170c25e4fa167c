package import Hypercore

/// A log that may lack blocks, and that finds the end of a gap without trying each block.
///
/// After a compaction or a late join, most of a log can be one gap. A reader that tries each index takes time by the number of
/// blocks that were ever written.
package protocol GappedLog: ReadableLog {
  /// The first block of a range that may be stored; nil if the range has no stored block.
  func firstCandidate(in range: Range<UInt64>) throws -> UInt64?
}

extension Hypercore: GappedLog {
  package func firstCandidate(in range: Range<UInt64>) throws -> UInt64? {
    guard let last = range.last else { return nil }
    // The list of stored blocks leaves out those of a draft, which are at the end of the log.
    return try storedBlockIndexes(in: range, limit: 1).first ?? (has(last) ? range.lowerBound : nil)
  }
}

extension ReadableLog {
  /// The first block of a range that may be stored. A log that does not know its gaps answers with the start of the range.
  package func skippingGap(in range: Range<UInt64>) throws -> UInt64? {
    guard let log = self as? any GappedLog else { return range.first }
    return try log.firstCandidate(in: range)
  }

  /// The first stored block of a range; nil if the range has none.
  package func nextBlock(in range: Range<UInt64>) throws -> (index: UInt64, bytes: [UInt8])? {
    var candidate = range.first
    while let index = candidate {
      do {
        return (index, try block(at: index))
      } catch LogError.blockNotAvailable {
        candidate = try skippingGap(in: index + 1..<range.upperBound)
      }
    }
    return nil
  }
}

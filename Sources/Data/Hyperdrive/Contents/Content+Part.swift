import Hypercore

extension Content {
  /// What a reader of a part of the content needs.
  public enum Part: Hashable, Sendable {
    /// These blocks hold the part.
    case blocks([Range<UInt64>])
    /// Sizes of blocks are not known here. Fetch these blocks, which are probably the right ones, and ask again.
    case probably(Range<UInt64>)
  }

  /// The blocks that hold a part of the content.
  ///
  /// - Parameter range: the bytes. What lies beyond the end is ignored.
  /// - Throws: `LogError` when blocks of the list of pieces are missing.
  public func part(_ range: Range<UInt64>) throws -> Part {
    let byteCount = try byteCount()
    let range = range.clamped(to: 0..<byteCount)
    guard !range.isEmpty else { return .blocks([]) }
    if blob.isBlockMap {
      var (blocks, start) = ([Range<UInt64>](), UInt64(0))
      for piece in try blockMap().pieces {
        if start < range.upperBound, start + piece.byteCount > range.lowerBound {
          blocks.append(piece.block..<piece.block + 1)
        }
        start += piece.byteCount
      }
      return .blocks(blocks)
    }
    let (first, isFirstSure) = try block(at: range.lowerBound)
    let (last, isLastSure) = try block(at: range.upperBound - 1)
    let blocks = min(first, last)..<max(first, last) + 1
    return isFirstSure && isLastSure ? .blocks([blocks]) : .probably(blocks)
  }

  /// The block that holds a byte. Each stored block shows, with its proof, how many bytes are before it; so one that is
  /// not the right one leads closer.
  private func block(at byte: UInt64) throws -> (block: UInt64, isSure: Bool) {
    var (blocks, bytes) = (blob.blocks, 0..<blob.byteLength)
    for step in 0... {
      guard blocks.count > 1 else { break }
      // Nearly all writers cut files into blocks of one size. Should this one not, halving ends the search.
      let size = step < 4 ? Self.likelyBlockSize(blocks.count, bytes.count) : max(1, UInt64(bytes.count / 2))
      let offset = step < 4 ? (byte - bytes.lowerBound) / size : UInt64(blocks.count / 2)
      let guess = min(blocks.lowerBound + offset, blocks.upperBound - 1)
      guard let count = try log.get(guess)?.count else { return (guess, false) }
      let start = try log.byteOffset(of: guess) - blob.byteOffset
      let end = start + UInt64(count)
      if byte < start {
        (blocks, bytes) = (blocks.lowerBound..<guess, bytes.lowerBound..<max(start, bytes.lowerBound))
      } else if byte >= end {
        (blocks, bytes) = (guess + 1..<blocks.upperBound, end..<max(end, bytes.upperBound))
      } else {
        return (guess, true)
      }
    }
    return (blocks.lowerBound, true)
  }

  /// The size of equal blocks of which only the last one is smaller: a power of two, if one fits.
  static func likelyBlockSize(_ count: Int, _ byteCount: Int) -> UInt64 {
    let least = max(1, (byteCount + count - 1) / count)
    var power = 1
    while power < least { power *= 2 }
    return UInt64(power * (count - 1) < byteCount ? power : least)
  }
}

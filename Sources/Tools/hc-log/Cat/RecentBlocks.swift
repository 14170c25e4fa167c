import ByteCoding
import Hypercore
import HypercoreCrypto

/// Keeps the hashes of the last blocks that were written, to find out after a truncation how many of them are still
/// valid.
struct RecentBlocks {
  private static let limit = 4096

  private var hashes: [Fixed32] = []
  /// The index after the newest block.
  private var end: UInt64 = 0

  /// Adds a block, which follows the last one or replaces the end.
  mutating func add(_ block: [UInt8], at index: UInt64) {
    let first = end - UInt64(hashes.count)
    if first...end ~= index { hashes.removeLast(Int(end - index)) } else { hashes.removeAll() }
    if hashes.count == 2 * Self.limit { hashes.removeFirst(Self.limit) }
    hashes.append(Blake2b.hash([block]))
    end = index + 1
  }

  /// How many of the written blocks `log` still contains.
  ///
  /// - Parameter known: a lower bound for the result.
  func unchangedLength(_ known: UInt64, in log: Hypercore) throws -> UInt64 {
    var length = min(known, end)
    let first = end - UInt64(hashes.count)
    while length >= first, length < min(end, log.length) {
      guard let block = try log.get(length), Blake2b.hash([block]) == hashes[Int(length - first)] else { break }
      length += 1
    }
    return length
  }
}

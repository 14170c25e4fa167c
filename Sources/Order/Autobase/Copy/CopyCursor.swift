package import Hypercore

/// A log of which any blocks may be missing.
package protocol PartialCopy: ReadableLog {
  var manifest: Manifest? { get }
  /// The first blocks of a range that are there, in order.
  func storedBlockIndexes(in range: Range<UInt64>, limit: Int) throws -> [UInt64]
}

extension Hypercore: PartialCopy {}

/// Visits each block of a ``PartialCopy`` once, in whatever order the blocks arrive.
package struct CopyCursor {
  private static let portion = 1_000

  /// That of the log at the last visit.
  private(set) var length: UInt64 = 0
  private var fork: UInt64 = 0
  private var gaps: [Range<UInt64>] = []

  package init() {}

  func hasMore(in log: any PartialCopy) -> Bool { !gaps.isEmpty || log.length != length || log.fork != fork }

  /// - Parameter visit: returns false to get the block, and those after it, another time.
  package mutating func advance(in log: any PartialCopy, _ visit: (UInt64) throws -> Bool) throws {
    if log.fork != fork || log.length < length { (length, fork, gaps) = (0, log.fork, []) }
    var open = exchange(&gaps, with: [])
    if case let end = log.length, end > length {
      open.append((open.last?.upperBound == length ? open.removeLast().lowerBound : length)..<end)
      length = end
    }
    for var rest in open {
      var hasMore = true
      while hasMore, !rest.isEmpty {
        hasMore = try log.reading {
          let stored = try log.storedBlockIndexes(in: rest, limit: Self.portion)
          for block in stored {
            guard try visit(block) else { return false }
            if block > rest.lowerBound { gaps.append(rest.lowerBound..<block) }
            rest = block + 1..<rest.upperBound
          }
          return stored.count == Self.portion
        }
      }
      if !rest.isEmpty { gaps.append(rest) }
    }
  }
}

package import Hypercore
import IndexEncoder

/// A log that waits for a peer whenever a block is read that it lacks. A bee tells it of each read beforehand.
package protocol DistantLog: ReadableLog {
  /// The average size of a block.
  var blockByteCount: Int { get }
  /// Fetches the blocks of some reads together. It may leave any of them to ``ReadableLog/block(at:)``.
  func prepare(_ reads: [TreeRead], version: UInt64) throws
}

extension Hyperbee {
  /// Lets a ``DistantLog`` fetch the blocks of several reads in one round trip.
  package func prepare(_ reads: @autoclosure () -> [TreeRead]) throws {
    if let distant = cache.distant, version >= 2 { try distant.prepare(reads(), version: version) }
  }
}

/// Prepares a walk through a range of a ``DistantLog``, portion by portion.
struct Lookahead {
  private let bee: Hyperbee
  /// Its range begins after the last entry that was read.
  private var read: TreeRead
  /// How many more entries are prepared.
  private var preparedCount = 0
  /// So many entries are likely to fit into one answer.
  private let portionCount: Int

  /// Nil for other logs.
  init?(_ bee: Hyperbee, _ read: TreeRead, limit: Int) throws {
    guard let log = bee.cache.distant else { return nil }
    (self.bee, self.read) = (bee, read)
    portionCount = max(1, min(TreeRead.maximumCount, (128 << 10) / max(1, log.blockByteCount)))
    // Without a limit, the reader may stop at any entry, so the portions begin small.
    self.read.count = limit == .max ? max(1, portionCount / 32) : portionCount
    try prepareNext(limit: max(1, limit))
  }

  mutating func prepareNext(limit: Int) throws {
    guard preparedCount == 0 else { return }
    read.count = min(4 * read.count, portionCount, limit)
    try bee.prepare([read])
    preparedCount = read.count
  }

  /// Prepares to skip entries, and to read the last of them: only its key tells a peer where to go on.
  ///
  /// - Returns: how many.
  mutating func prepareSkip(limit: Int) throws -> Int {
    var skip = read
    (skip.skippedCount, skip.count, skip.followsValues) = (min(limit - 1, TreeRead.maximumSkippedCount), 1, false)
    try bee.prepare([skip])
    preparedCount = 1
    return skip.skippedCount + 1
  }

  mutating func passed(_ key: [UInt8]) {
    preparedCount -= 1
    if read.reverse {
      (read.range.lt, read.range.lte) = (key, nil)
    } else {
      (read.range.gt, read.range.gte) = (key, nil)
    }
  }
}

import Hypercore
import IndexEncoder

extension Hyperbee {
  /// The journal, without the blocks that were truncated; nil for a snapshot from before a truncation.
  var journal: AppendJournal? { live.journal.follow(tree, in: live.rewinding) ? live.journal : nil }

  /// How many more keys a range has than in an earlier version; nil if the journal cannot tell. It can for the range of all
  /// keys with one first byte.
  func notedGrowth(since earlier: UInt64, in range: KeyRange) -> Int? {
    guard let firstByte = range.gte?.first, firstByte < .max else { return nil }
    guard range == KeyRange(gte: [firstByte], lt: [firstByte + 1]), let marks = marks(since: earlier) else {
      return nil
    }
    var growth = 0
    for mark in marks where mark.firstByte == firstByte { growth += Int(mark.growth) }
    return growth
  }

  /// Whether a key with this first byte may have changed since an earlier version. It reads nothing, and so answers true
  /// unless this bee has just appended all blocks in between.
  package func mayHaveChanged(keysStartingWith firstByte: UInt8, since earlier: UInt64) -> Bool {
    guard let marks = marks(since: earlier) else { return true }
    return marks.contains { $0.firstByte == firstByte }
  }

  /// Hands over the changes that this bee has appended before a length, with their whole keys. The bee keeps changes from the
  /// first call on, and gives each out once. Two lists may have a gap between them, whose blocks the caller must read.
  ///
  /// - Returns: nil while there are fewer than `minimumCount`.
  package func takeChanges(before length: UInt64, minimumCount: UInt64) -> ChangeList? {
    journal?.takeChanges(before: length, minimumCount: minimumCount)
  }

  /// The marks of all blocks after an earlier version; nil if the journal lacks any.
  private func marks(since earlier: UInt64) -> ArraySlice<AppendJournal.Mark>? {
    // Block 0 is the header.
    let start = max(1, earlier)
    guard start <= version else { return nil }
    return journal?.marks(of: start..<version)
  }
}

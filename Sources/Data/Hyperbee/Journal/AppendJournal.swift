import Hypercore

/// What a bee remembers of the last blocks that it has appended itself, so that nobody has to compare versions of the tree
/// to learn what they did.
///
/// The journal covers one range of blocks without a gap. It forgets the blocks that a truncation may have replaced, and
/// begins anew after blocks that somebody else has appended. Whoever asks about other blocks gets no answer, and reads the log.
final class AppendJournal {
  /// What one block has done to the keys.
  struct Mark {
    /// The first byte of the block's key, which in a database names the collection or the index. Nil for the empty key.
    let firstByte: UInt8?
    /// 1 for a new key, -1 for a deleted one, and 0 for a new value.
    let growth: Int8
  }

  /// The journal keeps at least so many marks, and at most twice as many.
  private static let markCount = 1 << 16
  /// The journal drops its changes when they take more memory than this, as they do if nobody takes them.
  private static let maximumChangeByteCount = 4 << 20

  private var epoch: UInt64 = 0
  /// The block of the first mark.
  private var start: UInt64 = 0
  private var marks: [Mark] = []
  /// The keys and values of the last blocks. Nil until somebody has asked for them.
  private var changes: ChangeList?

  private var end: UInt64 { start + UInt64(marks.count) }

  /// Forgets the blocks that a tree may not have in common with the journal.
  ///
  /// - Parameter log: the bee's log, if it can tell how far it was truncated.
  /// - Returns: false if the tree is older than the journal, which then says nothing about it.
  func follow(_ tree: Tree, in log: (any RewindingLog)?) -> Bool {
    guard tree.epoch > epoch else { return tree.epoch == epoch }
    let unchangedLength = log?.unchangedLength(since: epoch) ?? 0
    let keptEnd = min(max(start, unchangedLength), end)
    marks.removeLast(Int(end - keptEnd))
    changes?.truncate(to: unchangedLength)
    epoch = tree.epoch
    return true
  }

  /// Notes the operations of a batch, whose first block is `base`.
  func add(_ operations: [Batch.Pending], at base: UInt64) {
    if base != end {
      start = base
      marks.removeAll()
    }
    for operation in operations {
      marks.append(Mark(firstByte: operation.key.first, growth: operation.growth))
    }
    if marks.count > 2 * Self.markCount {
      let surplus = marks.count - Self.markCount
      marks.removeFirst(surplus)
      start += UInt64(surplus)
    }
    keepChanges(of: operations, at: base)
  }

  private func keepChanges(of operations: [Batch.Pending], at base: UInt64) {
    guard var list = changes.take() else { return }
    if list.blocks.upperBound != base { list = ChangeList(from: base) }
    for operation in operations { list.append(operation) }
    let isTooLarge = list.byteCount > Self.maximumChangeByteCount
    changes = isTooLarge ? ChangeList(from: list.blocks.upperBound) : list
  }

  /// See ``Hyperbee/takeChanges(before:minimumCount:)``.
  func takeChanges(before length: UInt64, minimumCount: UInt64) -> ChangeList? {
    var list = changes.take() ?? ChangeList(from: end)
    let takenEnd = min(length, list.blocks.upperBound)
    guard takenEnd >= list.blocks.lowerBound + minimumCount else {
      changes = list
      return nil
    }
    changes = list.suffix(from: takenEnd)
    list.truncate(to: takenEnd)
    return list
  }

  /// The marks of some blocks; nil unless the journal has all of them.
  func marks(of blocks: Range<UInt64>) -> ArraySlice<Mark>? {
    guard start <= blocks.lowerBound, blocks.upperBound <= end else { return nil }
    return marks[Int(blocks.lowerBound - start)..<Int(blocks.upperBound - start)]
  }
}

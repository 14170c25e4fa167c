package import Hypercore

extension HistoryIterator.Past {
  /// The past of a log in a store.
  package init(of core: Hypercore, cut: Cut) {
    self.init(cut, has: core.keptBlocks())
    withoutGap = { range, reverse in
      // A block that a repair has removed still counts as kept, and reading it must fail.
      guard try core.userData(Cut.lossKey) == nil, !range.isEmpty else { return range }
      guard reverse else {
        let end = max(range.lowerBound, min(range.upperBound, cut.start))
        let first = try core.storedBlockIndexes(in: range.lowerBound..<end, limit: 1).first
        return (first ?? end)..<range.upperBound
      }
      guard range.upperBound <= cut.start else { return range }
      return range.lowerBound..<(try core.endOfStoredBlocks(in: range))
    }
  }
}

extension Hypercore {
  /// The index after the last stored block of a range; the start of the range if it has none.
  fileprivate func endOfStoredBlocks(in range: Range<UInt64>) throws -> UInt64 {
    var end = range.upperBound
    var step: UInt64 = 64
    while end > range.lowerBound {
      let start = end - min(step, end - range.lowerBound)
      if let last = try storedBlockIndexes(in: start..<end, limit: .max).last { return last + 1 }
      end = start
      step = min(2 * step, 1 << 18)
    }
    return end
  }
}

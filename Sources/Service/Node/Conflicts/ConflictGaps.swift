/// The parts of an order whose conflicts a list may lack, by the lengths of the view.
package struct ConflictGaps {
  package private(set) var ranges: [ClosedRange<UInt64>] = []
  private let since: UInt64

  private static let maximumCount = 8

  package init(since: ConflictPosition?) { self.since = since?.viewLength ?? 0 }

  package mutating func add(_ gap: ClosedRange<UInt64>?) {
    guard var gap, gap.upperBound > since else { return }
    for other in ranges where other.overlaps(gap) || ranges.count == Self.maximumCount && other == ranges.last {
      gap = min(gap.lowerBound, other.lowerBound)...max(gap.upperBound, other.upperBound)
    }
    ranges = (ranges.filter { !$0.overlaps(gap) } + [max(gap.lowerBound, since)...gap.upperBound])
      .sorted { $0.lowerBound < $1.lowerBound }
  }
}

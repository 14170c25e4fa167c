package import HypercoreCrypto
package import JSON
import NodeCore

extension ConflictIndex {
  private struct TooFarBehind: Error {}

  /// The reads that one request may spend on steps that the node has not examined yet.
  private static let catchUpReadCount = 20_000
  private static let maximumListSize = 8 << 20

  /// How many conflicts an order can show only while it has the states of the view before a length.
  package func count(in order: StoredSignedOrder, needingStatesBefore length: UInt64) throws -> Int {
    // The marks save going through the whole order, if none is missing after the last compaction.
    let isWhole =
      fits(order) && gaps.allSatisfy { $0.lengths.upperBound <= order.compactedLength }
      && counts.refused + counts.replaced == marks.values.joined().count
    let index = isWhole ? self : Self()
    func isErased(_ mark: ConflictMark) throws -> Bool {
      try ifStored { try order.state(atMost: mark.loser.place).viewLength < length } ?? false
    }
    var count = try index.marks.values.joined().count(where: isErased)
    let finder = try index.finder(in: order)
    while let finding = try finder.next() { count += try finding.marks.count(where: isErased) }
    return count
  }

  /// The newest conflicts with their values, as HTTP lists them (docs/reference/conflicts.md).
  package func list(
    in order: StoredSignedOrder, kind: ConflictKind?, since: ConflictPosition?, limit: Int, name: (Checkout) -> String
  ) throws -> JSON {
    var (index, gaps, readCount) = (fits(order) ? self : Self(), ConflictGaps(since: since), 0)
    let finder = try index.finder(in: order)
    order.beforeRead = {
      readCount += 1
      if readCount > Self.catchUpReadCount { throw TooFarBehind() }
    }
    do { _ = try index.advance(finder, in: order, limit: .max) } catch is TooFarBehind {}
    order.beforeRead = {}
    for gap in index.gaps.map(\.lengths) + [finder.remainingGap, 0...order.compactedLength] { gaps.add(gap) }

    var (marks, hasMore) = ([ConflictMark](), false)
    for (own, kept) in index.marks where own == kind ?? own {
      let wanted = kept.filter { mark in since.map { mark.position > $0 } ?? true }
      let total = own == .refused ? index.counts.refused : index.counts.replaced
      if wanted.count == kept.count, total > kept.count { hasMore = true }
      marks += wanted
    }
    var (items, size) = ([JSON](), 0)
    for mark in marks.sorted(by: { $0.rank > $1.rank }) {
      guard items.count < limit, size < Self.maximumListSize else {
        hasMore = true
        break
      }
      guard let conflict = try finder.conflict(at: mark) else {
        gaps.add(0...mark.position.viewLength)
        continue
      }
      items.append(try conflict.json(key: { KeyIdentifier.encode($0) }, name: name))
      size += items[items.count - 1].utf8().count
    }
    return [
      "conflicts": .array(items), "more": .bool(hasMore), "counts": index.counts.json,
      "gaps": .array(gaps.ranges.map { ["from": .string("\($0.lowerBound)"), "to": .string("\($0.upperBound)")] }),
    ]
  }
}

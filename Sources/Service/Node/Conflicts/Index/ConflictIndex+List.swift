import Database
package import HypercoreCrypto
package import JSON
import NodeCore

extension ConflictIndex {
  private struct TooFarBehind: Error {}

  /// The reads that one request may spend on steps that the node has not examined yet.
  private static let catchUpReadCount = 20_000
  private static let maximumListSize = 8 << 20

  /// The newest conflicts with their values, as HTTP lists them (docs/reference/conflicts.md).
  package func list(
    in order: StoredSignedOrder, _ selection: ConflictSelection, limit: Int, name: (Checkout) -> String
  ) throws -> JSON {
    var (index, finder, gaps) = try caughtUp(with: order, since: selection.since)
    var marks = index.open.values.filter(selection.includes)
    var hasMore = false
    if !selection.isOpen {
      marks = []
      for (kind, kept) in index.marks where kind == selection.kind ?? kind {
        let wanted = kept.filter(selection.includes)
        let total = kind == .refused ? index.counts.refused : index.counts.replaced
        if wanted.count == kept.count, total > kept.count { hasMore = true }
        marks += wanted
      }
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
    return index.answer([("conflicts", .array(items))], hasMore: hasMore, gaps)
  }

  /// The first requests that repair the open conflicts, and the conflicts before them that get no request.
  package func requests(in order: StoredSignedOrder, _ selection: ConflictSelection, limit: Int) throws -> JSON {
    var (index, finder, gaps) = try caughtUp(with: order, since: selection.since)
    var repairs = try RepairRequests(
      for: index.open.values.filter(selection.includes),
      among: Array(index.open.values) + index.marks.values.flatMap(\.self), finder,
      untrackedLength: index.untrackedLength)
    var (requests, left, spared) = ([JSON](), [JSON](), [JSON]())
    var size = 0
    while requests.count < limit, size < Self.maximumListSize, let (conflict, advice) = try repairs.next() {
      let id = JSON.string("\(conflict.mark.id)")
      switch advice {
      case .request(let request, let fields):
        requests.append(request)
        size += request.utf8().count
        if !fields.isEmpty { spared.append(["id": id, "fields": .array(fields.map { .string($0) })]) }
      case .left(let reason):
        left.append(["id": id, "code": .string(reason.rawValue), "reason": .string(reason.text)])
        size += left[left.count - 1].utf8().count
      }
    }
    for position in repairs.missing { gaps.add(0...position.viewLength) }
    let lists: [(String, JSON)] = [("requests", .array(requests)), ("left", .array(left)), ("spared", .array(spared))]
    return index.answer(lists, hasMore: !repairs.isAtEnd, gaps)
  }

  /// A copy of the index that has examined the newest steps, as far as one request may.
  private func caughtUp(
    with order: StoredSignedOrder, since: ConflictPosition?
  ) throws -> (ConflictIndex, ConflictFinder, ConflictGaps) {
    var index = fits(order) ? self : Self()
    var readCount = 0
    let finder = try index.finder(in: order)
    order.beforeRead = {
      readCount += 1
      if readCount > Self.catchUpReadCount { throw TooFarBehind() }
    }
    do { _ = try index.advance(finder, in: order, limit: .max) } catch is TooFarBehind {}
    order.beforeRead = {}
    _ = try ifStored { try index.review(finder, in: order) }
    var gaps = ConflictGaps(since: since)
    for gap in index.gaps.map(\.lengths) + [finder.remainingGap, 0...order.compactedLength] { gaps.add(gap) }
    return (index, finder, gaps)
  }

  private func answer(_ lists: [(String, JSON)], hasMore: Bool, _ gaps: ConflictGaps) -> JSON {
    var object = JSONObject(lists)
    object["more"] = .bool(hasMore)
    object["counts"] = counts.json
    object["open"] = .integer(Int64(open.count))
    object["gaps"] = .array(
      gaps.ranges.map { ["from": .string("\($0.lowerBound)"), "to": .string("\($0.upperBound)")] })
    return .object(object)
  }
}

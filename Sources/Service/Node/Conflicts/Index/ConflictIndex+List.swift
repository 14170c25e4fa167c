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

  /// The first requests that repair the open conflicts, and the first conflicts that get no request.
  package func requests(
    in order: StoredSignedOrder, _ selection: ConflictSelection, _ choice: ConflictChoice, limit: Int
  ) throws -> JSON {
    let (index, finder, gaps) = try caughtUp(with: order, since: selection.since)
    let scope = RepairPlan.Scope(areNamed: choice.namesConflicts, untrackedLength: index.untrackedLength)
    var choice = choice
    let plan = try RepairPlan(repairing: index.openConflicts(selection, &choice, finder), scope, finder)
    try choice.requireAllFound(isOpen: true)
    func first(of items: [JSON]) -> [JSON] {
      var size = 0
      return items.prefix(limit).prefix { item in exchange(&size, with: size + item.utf8().count) < Self.maximumListSize
      }
    }
    let (requests, left) = (first(of: plan.requests.map(\.request)), first(of: plan.leftJSON))
    let hasMore = requests.count < plan.requests.count || left.count < plan.left.count
    return index.answer([("requests", .array(requests)), ("left", .array(left))], hasMore: hasMore, gaps)
  }

  /// The plan of `registry-admin repair`, and of its HTTP route.
  package func plan(in order: StoredSignedOrder, _ choice: ConflictChoice, dismisses: Bool) throws -> RepairPlan {
    let start = try fits(order) ? beforeFilledGap(in: order) ?? self : self
    let (index, finder, _) = try start.caughtUp(with: order, since: nil, readLimit: .max)
    let isComplete = try finder.remainingGap == nil && index.gaps.allSatisfy { try order.isCompacted($0.missingPlace) }
    var choice = choice
    let conflicts = try index.openConflicts(ConflictSelection(), &choice, finder)
    if isComplete { try choice.requireAllFound(isOpen: true) }
    let scope = RepairPlan.Scope(
      areNamed: choice.namesConflicts, earlier: Set(index.open.keys).subtracting(index.alarming),
      untrackedLength: index.untrackedLength)
    var plan = try dismisses ? RepairPlan(dismissing: conflicts) : RepairPlan(repairing: conflicts, scope, finder)
    plan.isComplete = isComplete
    return plan
  }

  private func openConflicts(
    _ selection: ConflictSelection, _ choice: inout ConflictChoice, _ finder: ConflictFinder
  ) throws -> [Conflict] {
    try choice.requireCollections(in: finder.cache.order.view.definition())
    let marks = open.values.filter(selection.includes).sorted { $0.rank < $1.rank }
    return try marks.compactMap(finder.conflict).filter { try $0.state == .open && choice.takes($0) }
  }

  /// A copy of the index that has examined the newest steps, as far as a number of reads goes.
  private func caughtUp(
    with order: StoredSignedOrder, since: ConflictPosition?, readLimit: Int = catchUpReadCount
  ) throws -> (ConflictIndex, ConflictFinder, ConflictGaps) {
    var index = fits(order) ? self : Self()
    index.releases = releases
    var readCount = 0
    let finder = try index.finder(in: order)
    order.beforeRead = {
      readCount += 1
      if readCount > readLimit { throw TooFarBehind() }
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

import CompactEncoding
package import Definitions
package import HyperDB
import Hyperbee
import Hypercore
import IndexEncoder
import Registry

/// Reads the changes of a view in portions, for one follower: by HTTP, by calls, or in `hdb-view watch`.
///
/// A follower whose position the view does not have is sent back to one that it has, at worst to the beginning. If the
/// history was compacted, it then gets the records that were current at the compaction. A follower also starts over
/// when a collection that it follows is dropped.
package struct ChangeCursor {
  package struct Event {
    /// The change; nil for a `truncate` event, which says that the changes after ``position`` are no longer valid.
    package var change: ChangeIterator.Change?
    /// Whether the follower has this record already, with this value.
    package var isUnchanged = false
    /// Where to resume after this event.
    package let position: ChangePosition
  }

  package struct Portion {
    package var events: [Event] = []
    /// Where to resume, if no event has that position. Without it, a compaction would overtake a follower that gets few
    /// changes.
    package var progress: ChangePosition?
    /// Whether the next portion can be read at once.
    package var hasMore = false
    /// Whether the position lies beyond the view, which may lag. Ask again later, even if the view has not changed.
    package var isAhead = false
    /// That by which the events were read, if the view has one.
    package var definition: Definition?
  }

  /// Where to resume; nil for the current end of the view.
  package private(set) var position: ChangePosition?
  private let filter: ChangeFilter
  /// Whether the follower gets only signed changes. It cannot undo changes, so it is only ever reset to the beginning.
  private let isOnlySigned: Bool
  /// Where the last portions began, so that a reorder undoes few changes.
  private var earlier: [ChangePosition] = []

  private static let maximumEarlierCount = 256
  /// The limits of a portion. Many blocks give no event: those of indexes, of other collections, and before a cut.
  private static let (blockCount, byteCount): (UInt64, Int) = (4_096, 64 << 10)

  package init(after position: ChangePosition?, _ filter: ChangeFilter, isOnlySigned: Bool) {
    (self.position, self.filter, self.isOnlySigned) = (
      isOnlySigned ? position?.asSigned : position, filter, isOnlySigned
    )
  }

  /// Reads the next portion. After an error, the cursor stays where it was.
  ///
  /// - Parameters:
  ///   - limit: the most changes to return.
  ///   - isCurrent: whether the source has all that any node had signed before. Called only for a position beyond the
  ///     source.
  package mutating func read(_ source: ChangeSource, limit: Int = .max, isCurrent: () throws -> Bool) throws -> Portion
  {
    let length = isOnlySigned ? source.signedLength : source.end ?? source.log.length
    guard var start = position else {
      position = try source.position(at: length)
      return Portion(progress: position)
    }
    if start.signed == nil { start = ChangePosition(length: min(start.length, source.log.length)) }
    var match = try source.match(start)
    if match == .ahead, try !isCurrent() { return Portion(isAhead: true) }
    if match == .ahead || match == .lost { start = try fallback(from: start, in: source) }
    guard match != .unsigned, start.length <= length else { return Portion() }
    let dropEnd = try source.endOfDrops(for: filter)
    if start.length > 1, start.signed?.length ?? start.length < dropEnd {
      (start, match, earlier) = (ChangePosition(length: 0), .lost, [])
    }

    let snapshot = source.snapshot(for: start, after: dropEnd)
    let snapshotState = try snapshot == .none ? nil : source.state(at: snapshot.state)
    func place(at length: UInt64) throws -> ChangePosition {
      guard length < snapshot.state else { return try source.position(at: length) }
      var position = ChangePosition(length: length)
      (position.key, position.signed, position.snapshotEnd) = (source.key, snapshotState, snapshot.start)
      return position
    }
    var portion = Portion(definition: source.definition)
    let first = try place(at: start.length)
    if match != .found { portion.events.append(Event(position: first)) }
    let blocks = start.length..<min(start.length + Self.blockCount, length)
    let end = try forEachChange(in: blocks, of: source, skipping: snapshot, limit: limit) { change in
      // A follower that is starting over has skipped the earlier put.
      let isUnchanged = change.sequence >= snapshot.state && source.isRepeat(change.sequence)
      portion.events.append(
        Event(change: change, isUnchanged: isUnchanged, position: try place(at: change.sequence + 1)))
    }
    position = try end == start.length ? first : place(at: end)
    if end != portion.events.last?.position.length ?? start.length { portion.progress = position }
    portion.hasMore = end < length
    if !isOnlySigned {
      earlier.removeAll { $0.length >= first.length }
      if earlier.count == Self.maximumEarlierCount { earlier.removeFirst() }
      earlier.append(first)
    }
    return portion
  }

  /// The latest position before `lost` that the source still has.
  private func fallback(from lost: ChangePosition, in source: ChangeSource) throws -> ChangePosition {
    let signed = lost.unsignedHash == nil ? nil : lost.signed.map { ChangePosition($0, key: lost.key) }
    return try (earlier + [signed].compactMap(\.self)).sorted { $0.length > $1.length }
      .first { try $0.length > 1 && source.match($0) == .found } ?? ChangePosition(length: 0)
  }

  /// - Returns: the block at which the portion ends.
  private func forEachChange(
    in blocks: Range<UInt64>, of source: ChangeSource, skipping snapshot: Cut, limit: Int,
    _ take: (ChangeIterator.Change) throws -> Void
  ) throws -> UInt64 {
    guard !blocks.isEmpty else { return blocks.upperBound }
    let (database, definition) = (try source.database(), source.definition)
    let (filter, dropped) = (try filter.following(definition), definition?.droppedCollections.map(\.fullName) ?? [])
    var changes = try database.changes(Bounds(gte: Int64(blocks.lowerBound), lt: Int64(blocks.upperBound)))
    // While the follower starts over, a version counts as new even if an earlier state has it.
    let unseen = Cut(start: source.cut.start, state: max(source.cut.state, snapshot.state))
    changes.extras = .init(past: .init(unseen) { _ in true })
    if filter.withVersions { changes.extras.addVersions(in: database.bee) }
    changes.extras.past = .init(snapshot) { try $0 >= source.cut.start || source.past?.has($0) == true }
    if let past = source.past { changes.extras.past?.withoutGap = past.withoutGap }
    var (end, count, size) = (blocks.lowerBound, 0, 0)
    do {
      while count < limit, size < Self.byteCount {
        guard let change = try changes.next() else { return blocks.upperBound }
        if filter.wants(change), !dropped.contains(change.collection) {
          try take(change)
          (count, size) = (count + 1, size + 128 + change.value.roughSize)
        } else {
          size += change.value.roughSize / 16
        }
        end = change.sequence + 1
      }
    } catch LogError.blockNotAvailable where end > blocks.lowerBound {
      // The next portion begins before the missing block, and reports it.
    }
    return end
  }
}

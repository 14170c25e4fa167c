import Autobase
import CompactEncoding
import HyperDB
import Hypercore
import IndexEncoder
package import JSON
import Registry

/// Reads the changes of the view in portions, for one reader. Nothing is kept for a slow one.
///
/// A reader whose position lies before the cut of a compaction is told to begin anew, and gets each record that was there.
package struct ChangeCursor {
  /// Where to go on; nil for the current end.
  package private(set) var position: ChangePosition?
  package var withVersions = false
  private var isOnlySigned = false
  /// Where the cut began when this reader started with the first block.
  private var replayed: UInt64?

  /// Of the blocks before a cut, and of those of other collections, most give no change.
  private static let strideCount: UInt64 = 4_096
  /// The size at which a portion ends, in bytes.
  package static let portionByteCount = 64 << 10

  package init(after position: ChangePosition?) { self.position = position }

  /// - Parameter take: gets each change as a line of `hdb-view watch --json`, with the position after it. It returns how many
  ///   bytes that has added to the portion.
  /// - Returns: whether blocks were left for the next portion although this one had room.
  @discardableResult
  package mutating func read(_ node: RegistryNode, take: (JSON, ChangePosition) -> Int) throws -> Bool {
    let view = try node.base.view(RegistryView.name)
    let length = isOnlySigned ? view.signedLength : view.length
    guard let position else {
      self.position = try ChangePosition(length, in: view, of: node)
      return false
    }
    guard var (start, isTruncated) = try position.start(in: view, of: node), start <= length else { return false }
    let cut = view.cut.start
    if start > 1, start < cut, isTruncated || replayed != cut { (start, isTruncated) = (0, true) }
    if start <= 1 { replayed = cut }
    let end = start < cut || isOnlySigned ? min(start + Self.strideCount, length) : length
    var next = try ChangePosition(start, in: view, of: node)
    var size = isTruncated ? take(["op": "truncate", "length": .integer(Int64(start))], next) : 0
    var changes = try node.records.database().changes(Bounds(gte: Int64(start), lt: Int64(end)))
    changes.extras = .init(past: view.past)
    if withVersions { changes.extras.addVersions(in: node.records.bee) }
    while size < Self.portionByteCount {
      guard let change = try changes.next() else {
        self.position = try ChangePosition(end, in: view, of: node)
        return end < length
      }
      next = try ChangePosition(change.sequence + 1, in: view, of: node)
      size += take(try change.json(in: node.records.definition()), next)
    }
    self.position = next
    return false
  }
}

extension ChangeCursor {
  /// Reads the request of `list-C` for signed changes (docs/formats/databases.md §10.7).
  init(_ request: JSON) throws(FormError) {
    guard let text = try request.members(["since"])["since"]?.string else {
      throw FormError("expected a position, or now").inside("since")
    }
    let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
    self.init(after: text == "now" ? nil : try ChangePosition(String(parts[0])))
    (isOnlySigned, replayed) = (true, parts.dropFirst().first.flatMap { UInt64($0) })
  }

  /// The reply to it.
  mutating func portion(of collection: RecordCollection, at node: RegistryNode) throws -> JSON {
    var changes: [(JSONObject, ChangePosition)] = []
    try read(node) { change, position in
      guard let object = change.object, object["collection"].map({ $0 == .string(collection.fullName) }) ?? true
      else { return 0 }
      changes.append((object, position))
      return change.utf8().count
    }
    let items = changes.map { change, position in
      var change = change
      change["position"] = text(of: position)
      return JSON.object(change)
    }
    return ["changes": .array(items), "next": ["since": position.map(text) ?? "now"]]
  }

  /// Before a cut, it names the cut, so that a reader who has begun anew can go on.
  private func text(of position: ChangePosition) -> JSON {
    .string("\(position)" + (replayed.flatMap { position.length < $0 ? "@\($0)" : nil } ?? ""))
  }
}

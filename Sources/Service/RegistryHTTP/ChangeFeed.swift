import Autobase
import CompactEncoding
import HTTP
import HyperDB
import Hypercore
import IndexEncoder
import JSON
import Registry
public import RegistryNode

/// The changes of all collections as server-sent events, for one client.
///
/// Each event holds a change in its `data`, as a line of `hdb-view watch --json`, and in its `id` the position after it.
/// A client that comes back with the last `id` misses nothing, since the changes are read from the view. Nothing is kept
/// for a slow client: the next events are read when it has taken in the last ones.
///
/// A client whose position lies before the cut of a compaction is told to begin anew, and gets each record that was there.
///
/// Use it on the thread of the node.
public final class ChangeFeed: @unchecked Sendable {
  private var position: ChangePosition?
  private let withVersions: Bool
  /// The cut that the view had when this feed began with its first block.
  private var replayed: Cut?

  /// - Parameter position: where to begin; nil for the current end.
  init(after position: ChangePosition?, withVersions: Bool = false) {
    (self.position, self.withVersions) = (position, withVersions)
  }

  /// Of the blocks before a cut, most give no event.
  private static let strideCount: UInt64 = 4_096

  /// The size at which a portion of events ends, in bytes.
  package static let portionByteCount = 64 << 10

  /// Asks the node for the next events. The reply is their text, which is empty when there are none yet.
  public var question: RegistryService.Call {
    RegistryService.Call(named: "http-changes") { [self] service in try next(service.node) }
  }

  /// A comment, which clients ignore. It shows both sides that the connection works.
  public static let heartbeat = Array(":\n\n".utf8)

  private func next(_ node: RegistryNode) throws -> [UInt8] {
    let view = try node.base.view(RegistryView.name)
    guard let position else {
      let now = try ChangePosition(view.length, in: view, of: node)
      self.position = now
      // An event without data only tells where to continue.
      return Array("retry: 2000\nid: \(now)\n\n".utf8)
    }
    guard var (start, isTruncated) = try position.start(in: view, of: node) else { return [] }
    let cut = view.cut
    if start > 1, start < cut.start, isTruncated || replayed != cut { (start, isTruncated) = (0, true) }
    if start <= 1 { replayed = cut }
    let end = start < cut.start ? min(start + Self.strideCount, view.length) : view.length
    var events: [UInt8] = []
    func add(_ json: JSON, _ position: ChangePosition) {
      events += Array("id: \(position)\ndata: ".utf8) + json.utf8() + [0x0a, 0x0a]
    }
    var next = try ChangePosition(start, in: view, of: node)
    if isTruncated { add(["op": "truncate", "length": .integer(Int64(start))], next) }
    var changes = try node.records.database().changes(Bounds(gte: Int64(start), lt: Int64(end)))
    changes.extras = .init(past: view.past)
    if withVersions { changes.extras.addVersions(in: node.records.bee) }
    while events.count < Self.portionByteCount {
      guard let change = try changes.next() else {
        next = try ChangePosition(end, in: view, of: node)
        if end < view.length { events += Self.heartbeat }
        break
      }
      next = try ChangePosition(change.sequence + 1, in: view, of: node)
      add(try change.json(in: node.records.definition()), next)
    }
    self.position = next
    return events
  }
}

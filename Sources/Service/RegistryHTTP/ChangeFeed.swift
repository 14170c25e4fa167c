import JSON
public import RegistryNode

/// The changes of all collections as server-sent events, for one client.
///
/// Each event holds a change in its `data`, as a line of `hdb-view watch --json`, and in its `id` the position after it.
/// A client that comes back with the last `id` misses nothing, since the changes are read from the view. The next events
/// are read when it has taken in the last ones.
///
/// Use it on the thread of the node.
public final class ChangeFeed: @unchecked Sendable {
  private var cursor: ChangeCursor

  /// - Parameter position: where to begin; nil for the current end.
  init(after position: ChangePosition?, withVersions: Bool = false) {
    cursor = ChangeCursor(after: position)
    cursor.withVersions = withVersions
  }

  /// Asks the node for the next events. The reply is their text, which is empty when there are none yet.
  public var question: RegistryService.Call {
    RegistryService.Call(named: "http-changes") { [self] service in try next(service.node) }
  }

  /// A comment, which clients ignore. It shows both sides that the connection works.
  public static let heartbeat = Array(":\n\n".utf8)

  private func next(_ node: RegistryNode) throws -> [UInt8] {
    let isFirst = cursor.position == nil
    var events: [UInt8] = []
    let hasMore = try cursor.read(node) { json, position in
      let event = Array("id: \(position)\ndata: ".utf8) + json.utf8() + [0x0a, 0x0a]
      events += event
      return event.count
    }
    // An event without data only tells where to continue.
    if isFirst, let now = cursor.position { return Array("retry: 2000\nid: \(now)\n\n".utf8) }
    return hasMore ? events + Self.heartbeat : events
  }
}

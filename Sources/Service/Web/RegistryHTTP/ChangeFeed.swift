package import HTTP
import JSON
import Registry
public import RegistryNode

/// Changes as server-sent events, for one client.
///
/// Each event holds a change in its `data`, as a line of `hdb-view watch --json`, and in its `id` the position after it.
/// A client that comes back with the last `id` misses nothing, since the changes are read from the view. The next events
/// are read when it has taken in the last ones.
///
/// A feed has no lock: the server uses it only on the node's event loop, and checks that.
public final class ChangeFeed: @unchecked Sendable {
  static let parameters = ["since", "collection", "prefix", "versions", Resource.consistency]

  /// Of the last answer; see ``ChangeCursor/Portion``.
  package private(set) var (hasMore, isAhead) = (false, false)
  private var cursor: ChangeCursor
  /// False only if the client has asked for the consistency `local`: a reordering can take unsigned changes back.
  package let isOnlySigned: Bool
  /// Whether the client wants a majority to confirm the node's state: at the start, and before each heartbeat.
  package let isFresh: Bool
  /// Whether the next question of a fresh feed asks for that, and has the heartbeat in its reply.
  package var isHeartbeatDue = false
  private var hasBegun = false

  init(
    _ request: HTTPRequest, _ query: Parameters, _ consistency: Consistency, _ definition: () throws -> Definition
  ) throws {
    // A browser that connects again repeats the first address, so the newer position is in the field.
    let text = request.fields["Last-Event-ID"].flatMap { $0.isEmpty ? nil : $0 } ?? query["since"] ?? "now"
    var collection = try query["collection"].map { try definition().collection(named: .string($0)) }
    if collection == nil, query["prefix"] != nil, case let all = try definition().collections {
      collection = all.first { $0.isEntries || all.count == 1 }
    }
    isOnlySigned = query.option(Resource.consistency) != Consistency.local.description
    cursor = ChangeCursor(
      after: text == "now" ? nil : try ChangePosition(EntityTag.bare(text)),
      try ChangeFilter(collection, prefix: query["prefix"], withVersions: query.flag("versions")),
      isOnlySigned: isOnlySigned)
    isFresh = consistency == .fresh
  }

  /// Asks the node for the next events. The reply is their text, which is empty when there are none yet.
  public var question: RegistryService.Call {
    let (state, hasHeartbeat) = (CallState(), isHeartbeatDue)
    var call = RegistryService.Call(named: "http-changes") { [self] service in
      let text = try next(service, state)
      guard hasHeartbeat else { return text }
      isHeartbeatDue = false
      return text + Self.heartbeat
    }
    (call.state, call.options) = (state, CallOptions(isFresh && (hasHeartbeat || !hasBegun) ? .fresh : .local))
    return call
  }

  /// A comment, which clients ignore. It shows both sides that the connection works.
  public static let heartbeat = Array(":\n\n".utf8)

  /// The answer to a client whose first question has failed.
  package static func response(to failure: RegistryFailure) -> HTTPResponse {
    Router.complete(Refusal(failure).response)
  }

  private func next(_ service: RegistryService, _ state: CallState) throws -> [UInt8] {
    // A call that fails is made again, from the same position.
    var moved = cursor
    let portion = try service.read(&moved, for: state)
    var text = cursor.position == nil ? Array("retry: 2000\n".utf8) : []
    for event in portion.events {
      let json = JSON.object(try event.json(in: portion.definition ?? service.node.records.definition()))
      text += Array("id: \(event.position)\ndata: ".utf8) + json.utf8() + [0x0a, 0x0a]
    }
    if let position = portion.progress { text += "id: \(position)\n\n".utf8 }
    (cursor, hasMore, isAhead, hasBegun) = (moved, portion.hasMore, portion.isAhead, true)
    return text
  }
}

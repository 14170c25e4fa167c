public import JSON
import ProtomuxRPC
public import RegistryCalls

/// A node that may write to a database.
public struct DatabaseMember: Hashable, Sendable {
  /// The key of its log.
  public let key: String
  public let name: String?
  /// Whether it votes and signs.
  public let isIndexer: Bool
  /// Whether the node that was asked hears from it.
  public let isUp: Bool
}

/// What `/ready` and `/health` of a node would answer.
public struct NodeHealth: Hashable, Sendable {
  /// Whether the node serves. If not, callers should ask another one.
  public let isReady: Bool
  /// All for which an operator must act, in words. Empty when the node is healthy.
  public let problems: [String]
}

extension DatabaseAccess {
  /// The members, without those that were removed.
  public func members() async throws -> [DatabaseMember] {
    let access = ConfiguredAccess(self)
    let status = try await access.read(NodeMethod.status.rawValue)
    guard let writers = status["writers"]?.array else { throw RPCError.membersUnknown }
    let nodes = try await access.read(NodeMethod.nodeStatus.rawValue, [:], .local)["nodes"]?.array ?? []
    return writers.filter { $0["isRemoved"] != true }.map { writer in
      let node = nodes.first { $0["key"] == writer["key"] }
      return DatabaseMember(
        key: writer["key"]?.string ?? "", name: node?["name"]?.string, isIndexer: writer["isIndexer"] == true,
        isUp: node?["presence"] == "up" || writer["key"] == status["localKey"])
    }
  }

  /// Takes a member out, by its key. A client needs the right `admin`.
  ///
  /// - Parameter force: whether to do so even if too few indexers would be up to sign.
  @discardableResult
  public func removeMember(_ key: String, force: Bool = false, wait: WriteWait = .stored) async throws -> JSON {
    var request = JSONObject([("key", .string(key))])
    if force { request["force"] = true }
    return try await ConfiguredAccess(self).send(NodeMethod.removeWriter.rawValue, .object(request), wait)
  }

  public func health() async throws -> NodeHealth {
    let status = try await ConfiguredAccess(self).read(NodeMethod.nodeStatus.rawValue, [:], .local)
    let problems = (status["problems"]?.array ?? []).compactMap { ($0["sentence"] ?? $0["text"])?.string }
    return NodeHealth(isReady: status["ready"]?.bool ?? problems.isEmpty, problems: problems)
  }
}

extension RPCError {
  fileprivate static let membersUnknown = requestFailed(
    Cause("The node has not yet received the list of members", code: FailureCode.catchingUp.rawValue))
}

import HTTP
import JSON
import RegistryNode

/// The node's verdict as answers with the status 200 or 503.
enum Health {
  /// `/health`, for monitoring: does the node need an operator?
  static func verdict(_ status: NodeStatus) -> HTTPResponse {
    // The first problem names the answer. Those of this node tell most, and a lost quorum more than a silent member.
    let order: [NodeStatus.Reason?] = [.quorum, .silent]
    func rank(_ problem: NodeWait) -> Int { order.firstIndex(of: problem.knownReason) ?? -1 }
    return response(status.problems.sorted { rank($0) < rank($1) })
  }

  /// `/ready`, for load balancers: does this node serve?
  ///
  /// - Parameter withDetails: whether the client may see the texts, which name keys and paths.
  static func readiness(_ status: NodeStatus, needsReplicas: Bool, withDetails: Bool) -> HTTPResponse {
    let isFetching = needsReplicas && status.live?.awaitsReplicas == true
    let fetch =
      isFetching
      ? [
        NodeWait(
          .files, "the files of models, which the node is still downloading because it started with an empty store")
      ] : []
    return response((status.obstacles + fetch).map { withDetails ? $0 : NodeWait($0.reason, $0.reason) })
  }

  /// `/ready?sticky` at a node that no proxy has chosen.
  static let unused = HTTPResponse.json(
    [
      "status": "unused",
      "error": .string(
        "no proxy is sending uploads to this node: proxies mark such requests with "
          + "the header X-Sticky, and none has arrived recently"),
      "code": "unused",
    ],
    .unavailable)

  private static func response(_ problems: [NodeWait]) -> HTTPResponse {
    guard let first = problems.first else { return .json(["status": "ok"]) }
    return .json(
      [
        "status": .string(first.reason), "error": .string(problems.map(\.text).joined(separator: "; ")),
        "code": .string(first.reason),
      ], .unavailable)
  }
}

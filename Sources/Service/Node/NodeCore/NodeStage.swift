/// One of the three processes that a node can run as, instead of one.
package enum NodeStage: String, CaseIterable, Sendable {
  /// Exchanges blocks and cards with peers, and has the node's addresses.
  case peers
  /// Orders and applies log entries, votes and signs.
  case order
  /// Answers callers.
  case calls

  /// The command that runs the stage.
  package var command: String {
    switch self {
    case .peers: "hc-log replicate --live --base"
    case .order: "ab-linearize follow --namespace registry"
    case .calls: "rpc-serve --calls-only"
    }
  }

  /// Names the missing stage, and the way to bring the stage back.
  ///
  /// - Parameter restart: the command for that, which may hold secrets. Nil for a text that callers may see.
  package func absence(restart: String? = nil) -> String {
    "the stage \(rawValue), which is not running: "
      + (restart.map { "`\($0)` starts it" } ?? "`registry-admin status` prints the command that starts it")
  }

  /// The file in the store's folder that the stage locks, and in which it keeps its ``StageNote``.
  package func path(in directory: String) -> String { directory + "/node." + rawValue }

  /// The process that runs the stage on a store; nil when none does.
  package func holder(directory: String) -> Int32? { NodeLock.holder(of: path(in: directory)) }
}

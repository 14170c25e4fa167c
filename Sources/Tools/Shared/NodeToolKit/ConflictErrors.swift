package import Conflicts
package import NodeAdmin
import StoreToolKit
package import ToolKit

extension ConflictChoice.Failure: ToolErrorConvertible {
  package var toolError: ToolError {
    guard !isMalformed else { return ToolError(.usage, SafeText.line(description)) }
    return ToolError(
      .negative, SafeText.line(description),
      hint: "\(here: "ab-linearize conflicts") lists the conflicts with their ids and states")
  }
}

extension RepairNode.Stale: ToolErrorConvertible {
  package var toolError: ToolError {
    ToolError(
      .temporary, "cannot repair or dismiss conflicts now, because \(obstacle.rawValue)",
      hint: "this node and a majority of the indexers must be up; \(here: "registry-admin status") shows which are up")
  }
}

import Autobase
import RegistryNode
import StoreToolKit
import ToolKit

/// Messages about a node that has lost some or all of its log, and waits for its peers to send it back.
enum Recovery {
  /// Why a node cannot write to its registry.
  static func unwritable(_ node: RegistryNode) -> any Error {
    guard node.base.isRecovering else {
      var error = AutobaseError.notWritable.toolError
      if node.base.info.members > 0 { error.hints.append(NodeWait.newClusterAdvice) }
      return error
    }
    return ToolError(
      .temporary,
      "the node may have lost the end of its log, and writes nothing until its peers confirm where the log ends",
      hints: [
        "start the node and let its peers connect; \(here: "registry-admin status") shows what it is waiting for",
        NodeWait.newAddressAdvice,
        (try? node.isWriter()) == true
          ? "if the peers are lost for good, \(here: "registry-admin recover-quorum --force") "
            + "continues without them. The risk: if a peer later returns with a longer copy of this "
            + "node's log, this node can never append to its log again"
          : NodeWait.recoveryAdvice,
      ])
  }
}

/// The ``LogState`` of a node keeps it from appending.
package struct AppendRefusal: Error, CustomStringConvertible {
  package let state: LogState

  package init(state: LogState) { self.state = state }

  package var description: String {
    switch state {
    case .active, .joining: "the node is not a writer"
    case .unconfirmed: "the node's peers have not yet confirmed where its log ends"
    case .recovering: "the end of the node's log may be lost, and its peers have not yet confirmed where it ends"
    case .removed: "this node was removed from the cluster"
    case .frozen: "the node's log is frozen, because two conflicting histories of it exist"
    case .refused: "this node was refused, because another node was running with the same keys"
    }
  }

  /// What the operator can do about it.
  package var remedy: String {
    switch state {
    case .active, .joining: "`registry-admin status` shows what the node is waiting for"
    case .unconfirmed, .recovering:
      "let the node's peers connect (pass --peer if they have new addresses); if all peers are lost for good, "
        + "run `registry-admin recover-quorum --force` with the names of the lost indexers"
    case .removed: "use another node, or add this node again with `registry-admin add-writer` at a member"
    case .frozen:
      "replace this node: start it with an empty store, and run "
        + "`registry-admin rotate` at another member, with this node's old key"
    case .refused:
      "start this node with an empty store, so that it gets new keys; if the other "
        + "node is gone, run `registry-admin adopt --force` instead"
    }
  }
}

extension NodeStatus {
  /// The way out of the states of the node's own log that no other wait explains.
  func logWaits(_ node: RegistryNode) -> [NodeWait] {
    let refusal = AppendRefusal(state: node.logState)
    switch refusal.state {
    case .unconfirmed where live != nil:
      let text =
        "its peers to confirm where its log ends; after a reboot or move, the "
        + "node cannot vote until they do: \(refusal.remedy)"
      return [NodeWait(.unconfirmed, text)]
    case .frozen:
      return [
        NodeWait(
          .frozen, "an operator to replace it, because its own log has two conflicting histories: \(refusal.remedy)")
      ]
    case .active, .unconfirmed, .joining, .recovering, .removed, .refused: return []
    }
  }
}

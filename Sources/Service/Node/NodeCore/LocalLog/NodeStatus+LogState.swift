extension NodeStatus {
  /// The way out of the states of the node's own log that no other wait explains.
  func logWaits(_ node: RegistryNode) -> [NodeWait] {
    let refusal = AppendRefusal(state: node.logState)
    switch refusal.state {
    case .unconfirmed where live != nil:
      let text = "its peers to confirm the end of its log after a reboot or move, before it votes: \(refusal.remedy)"
      return [NodeWait(.unconfirmed, text)]
    case .frozen: return [NodeWait(.frozen, "its replacement, since its own log has two histories: \(refusal.remedy)")]
    case .active, .unconfirmed, .joining, .recovering, .refused: return []
    }
  }
}

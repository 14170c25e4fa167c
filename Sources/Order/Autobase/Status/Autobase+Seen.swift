public import ByteCoding

extension Autobase {
  /// The length up to which a writer's newest node has seen another log, directly or through the nodes it refers to.
  ///
  /// - Parameter limit: maximum number of nodes to read; anything before them counts as not seen.
  /// - Returns: 0 if the stored nodes show that it has seen nothing of the log.
  public func lengthSeen(of log: Fixed32, by writer: Fixed32, limit: Int = 1_000) throws -> UInt64 {
    var sources: [Fixed32: LoggedMessages] = [:]
    func source(_ key: Fixed32) throws -> LoggedMessages? {
      if let known = sources[key] { return known }
      guard try key == local?.key || storage.isStored(key) else { return nil }
      let found = try messages(of: key)
      sources[key] = found
      return found
    }
    guard let newest = try source(writer), newest.length > 0 else { return 0 }
    var open = [Checkout(key: writer, length: newest.length)]
    var visited: Set<Checkout> = []
    var seen: UInt64 = 0
    while let node = open.popLast(), visited.count < limit {
      if node.key == log {
        seen = max(seen, node.length)
        continue
      }
      guard node.length > 0, visited.insert(node).inserted,
        let message = try? source(node.key)?.message(node.length)
      else { continue }
      // Heads are the newest nodes that the writer knew: if the log is among them, earlier nodes know no more of it.
      if let head = message.heads.first(where: { $0.key == log }) {
        seen = max(seen, head.length)
      } else {
        open.append(Checkout(key: node.key, length: node.length - 1))
        open += message.heads
      }
    }
    return seen
  }
}

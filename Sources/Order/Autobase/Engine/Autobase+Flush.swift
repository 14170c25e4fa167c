import AutobaseOrder
import ByteCoding

extension Autobase {
  /// Stores the results of one round in the open transaction: the local nodes, the views, signatures, the boot
  /// record and the records of the tip (docs/reference/formats/autobase.md §6.3).
  ///
  /// - Parameters:
  ///   - next: the key of the system core that replaces the current one after this flush, if the indexers changed.
  ///   - isForking: whether the indexers were replaced by force. The nodes then still name the old system core.
  func flush(_ nodes: [Node], next: Fixed32? = nil, isForking: Bool = false) throws {
    changeCount += 1
    try appendLocal(nodes, systemKey: isForking ? system.view.key : next ?? system.view.key, isForking: isForking)
    if next == nil { _ = try assemble() }
    for view in userViews { try view.flush() }
    try encryption.flush()
    try system.view.flush()
    try storeBoot(
      BootRecord(key: next ?? system.view.key, systemLength: indexedLength, indexersUpdated: next != nil))
  }

  func storeBoot(_ boot: BootRecord) throws {
    if let local { try tip.store(boot, in: local) }
  }

  private func appendLocal(_ nodes: [Node], systemKey: Fixed32, isForking: Bool) throws {
    guard let local, let last = nodes.last else { return }
    let log = LoggedMessages(log: local, keys: keys)
    let isSigner = isIndexedSigner
    if abstains { signatures.own.dropSignatures() }
    signatures.isLoggedWrong = false
    // Only the last block carries new signatures; the blocks before it point to the previous ones.
    let before = signatures.own
    // A fork rewrites blocks of the old system core, which must not get a second signature for the same length.
    if isSigner, !isForking, indexedLength > signatures.signedLength {
      signatures.own = try signedState(at: last.length)
    }
    var blocks: [[UInt8]] = []
    blocks.reserveCapacity(nodes.count)
    for node in nodes {
      let signed = node === last ? signatures.own : before
      let message = OplogMessage(
        heads: node.heads, batch: node.batch, value: node.value,
        checkpoint: isSigner ? signed.checkpoint(at: node.length) : nil,
        digest: signatures.own.writeDigest(systemKey, at: node.length), optimistic: node.isOptimistic)
      blocks.append(try log.encode(message, length: node.length))
    }
    try local.append(blocks)
  }
}

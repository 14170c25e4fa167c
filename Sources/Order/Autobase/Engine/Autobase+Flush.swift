import AutobaseOrder
import ByteCoding
import Hypercore

/// New entries of the local writer, which the base's ``AppendGate`` has let pass.
///
/// The only write to the local log takes this type, and only ``Autobase/takeQueue()`` fills it. So no caller can forget to ask.
struct PermittedEntries {
  let nodes: [Node]
  let trailers: [[UInt8]]

  fileprivate init(_ nodes: [Node], trailers: [[UInt8]]) { (self.nodes, self.trailers) = (nodes, trailers) }

  static var none: PermittedEntries { PermittedEntries([], trailers: []) }
}

extension Autobase {
  /// Turns queued values into entries of the graph: one atomic batch, or separate entries. An optimistic value always stands
  /// alone.
  ///
  /// The gate is asked here, and not at the write, because applying the entries changes the state that the gate judges. The
  /// first entry of a new indexer, for example, ends its wait for the views.
  func takeQueue() throws -> PermittedEntries {
    guard let first = queue.first, let local else { return .none }
    let reader = try openReader(local.key)
    guard reader.isIdle else { return .none }
    try gate?.requirePermission(for: self, hasValues: queue.contains { $0.value != nil })
    let count = first.isOptimistic ? 1 : queue.prefix { !$0.isOptimistic && $0.isSeparate == first.isSeparate }.count
    let items = queue[..<count]
    queue.removeFirst(count)
    var nodes: [Node] = []
    nodes.reserveCapacity(count)
    for (place, item) in items.enumerated() {
      let batch = first.isSeparate ? 1 : UInt64(count - place)
      nodes.append(
        linearizer.addLocal(to: reader.window, batch: batch, value: item.value, isOptimistic: item.isOptimistic))
    }
    return PermittedEntries(nodes, trailers: items.map(\.trailer))
  }

  /// Stores the results of one round in the open transaction: the local entries, the views, signatures, the boot
  /// record and the records of the tip (docs/reference/formats/autobase.md §6.3).
  ///
  /// - Parameters:
  ///   - next: the key of the system core that replaces the current one after this flush, if the indexers changed.
  ///   - isForking: whether the indexers were replaced by force. The entries then still name the old system core.
  func flush(_ entries: PermittedEntries, next: Fixed32? = nil, isForking: Bool = false) throws {
    changeCount += 1
    try appendLocal(entries, systemKey: isForking ? system.view.key : next ?? system.view.key, isForking: isForking)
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

  /// The only write to the local log.
  private func appendLocal(_ entries: PermittedEntries, systemKey: Fixed32, isForking: Bool) throws {
    guard let local, let last = entries.nodes.last else { return }
    assert(last.length == local.length + UInt64(entries.nodes.count), "New entries continue the stored log")
    let log = LoggedMessages(log: local, keys: keys)
    let isSigner = isIndexedSigner
    if abstains { signatures.own.dropSignatures() }
    signatures.isLoggedWrong = false
    // Only the last block carries new signatures; the blocks before it point to the previous ones.
    let before = signatures.own
    // A fork rewrites blocks of the old system core, which must not get a second signature for the same length.
    let signsAnew = isSigner && !isForking && indexedLength > signatures.signedLength
    if signsAnew { signatures.own = try signedState(at: last.length) }
    var blocks: [[UInt8]] = []
    blocks.reserveCapacity(entries.nodes.count)
    for (node, trailer) in zip(entries.nodes, entries.trailers) {
      let signed = node === last ? signatures.own : before
      var message = OplogMessage(
        heads: node.heads, batch: node.batch, value: node.value,
        checkpoint: isSigner ? signed.checkpoint(at: node.length) : nil,
        digest: signatures.own.writeDigest(systemKey, at: node.length), optimistic: node.isOptimistic)
      message.trailer = trailer
      blocks.append(try log.encode(message, length: node.length))
    }
    try local.append(blocks)
  }
}

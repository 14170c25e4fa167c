import ByteCoding
import Hypercore

/// Extension messages of the application, and pushed blocks.
extension CoreReplicator {
  /// Sets the handler for an extension's messages. Nil removes it.
  public func registerExtension(_ name: String, handler: ((CorePeer, [UInt8]) -> Void)?) {
    extensions[name] = handler
  }

  /// Sends an extension message to one peer, or to all peers.
  public func sendExtension(_ name: String, _ payload: [UInt8], to peer: CorePeer? = nil) {
    for peer in peer.map({ [$0] }) ?? peers where peer.isActive { peer.sendExtension(name) { $0.raw(payload) } }
  }

  /// Sends a block to all peers that accept unrequested blocks and do not have it yet.
  ///
  /// - Throws: an error of the storage.
  public func push(_ index: UInt64) throws {
    runSoon()
    try log.context.read {
      guard index < state.length, try local.contains(index) else { return }
      for peer in peers
      where peer.isActive && peer.remote.allowPush && peer.remote.downloading && peer.remote.fork == state.fork
        && !peer.have.contains(index)
      {
        try peer.push(index)
      }
    }
  }
}

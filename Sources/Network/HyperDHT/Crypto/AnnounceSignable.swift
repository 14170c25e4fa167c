public import ByteCoding
public import HypercoreCrypto

/// The data that a peer signs to announce itself at one node, or to take that back.
///
/// ```
/// namespace ‖ H( target ‖ id of the node ‖ the node's token ‖ PeerRecord ‖ [refresh] )
/// ```
///
/// So a signature is good for one node, for as long as the node accepts the token.
///
/// Source: docs/reference/formats/hyperdht.md §2.4.
public struct AnnounceSignable: Sendable, Hashable {
  /// The key's or topic's place in the DHT.
  public var target: Fixed32
  /// The node that stores the announcement.
  public var nodeID: Fixed32
  /// The token that the node gave to the peer.
  public var token: Fixed32

  /// Creates the part that does not depend on the announcement.
  public init(target: Fixed32, nodeID: Fixed32, token: Fixed32) {
    self.target = target
    self.nodeID = nodeID
    self.token = token
  }

  /// The 64 bytes to sign.
  public func bytes(peer: PeerRecord, refresh: Fixed32? = nil, unannounce: Bool = false) -> [UInt8] {
    var hasher = Blake2b()
    hasher.update(target)
    hasher.update(nodeID)
    hasher.update(token)
    hasher.update(peer.encoded())
    if let refresh { hasher.update(refresh) }
    return (unannounce ? PeerNamespace.unannounce : PeerNamespace.announce).bytes + hasher.finalize32().bytes
  }

  /// A signed message for this node.
  public func message(
    peer: PeerRecord, refresh: Fixed32? = nil, bump: UInt64 = 0, unannounce: Bool = false, keyPair: KeyPair
  ) -> AnnounceMessage {
    let signature = keyPair.sign(bytes(peer: peer, refresh: refresh, unannounce: unannounce))
    return AnnounceMessage(peer: peer, refresh: refresh, signature: signature, bump: bump)
  }

  /// Whether the peer that a message names has signed it for this node.
  public func isSigned(_ message: AnnounceMessage, unannounce: Bool = false) -> Bool {
    guard let peer = message.peer, let signature = message.signature else { return false }
    let signable = bytes(peer: peer, refresh: message.refresh, unannounce: unannounce)
    return verifySignature(signature, of: signable, publicKey: peer.publicKey)
  }
}

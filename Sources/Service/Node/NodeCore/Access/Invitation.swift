import Autobase
package import ByteCoding
import Corestore
import HypercoreCrypto

/// All that a new node needs to become a member, as one word to paste (docs/reference/formats/members.md).
package struct Invitation: Sendable, Hashable {
  package enum Fault: Error, CustomStringConvertible {
    case other, damaged, tooNew

    package var description: String {
      switch self {
      case .other: "the text is not an invitation; an invitation begins with \(Invitation.prefix)"
      case .damaged: "the invitation is cut off or mistyped"
      case .tooNew: "the invitation was made by a later release of hypertools"
      }
    }
  }

  private static let prefix = "invite-"
  private static let (version, checkCount): (UInt8, Int) = (1, 4)

  package let registry: Fixed32
  package let checkpoint: Fixed32
  /// The server key of the inviting node. `addresses` has its addresses, as `HOST:PORT`.
  package let server: Fixed32
  package let addresses: [String]
  /// The `--dht` of the inviting node; empty if it uses no DHT.
  package let dht: String
  package let privacy: Privacy
  package var secret: [UInt8]

  package init(
    registry: Fixed32, checkpoint: Fixed32, server: Fixed32, addresses: [String], dht: String, privacy: Privacy,
    secret: [UInt8]
  ) {
    (self.registry, self.checkpoint, self.server, self.addresses) = (registry, checkpoint, server, addresses)
    (self.dht, self.privacy, self.secret) = (dht, privacy, secret)
  }

  package var token: String {
    let bytes = [Self.version] + encoded()
    return Self.prefix + ZBase32.encode(bytes + Blake2b.hash(bytes).bytes.prefix(Self.checkCount))
  }

  /// Parses a token. Ignores whitespace and quotes, since mail and terminals break long lines, and people add quotes.
  package init(token: String) throws(Fault) {
    let text = token.lowercased().filter { !$0.isWhitespace && !"\"'“”‘’`".contains($0) }
    guard text.hasPrefix(Self.prefix) else { throw .other }
    guard let all = try? ZBase32.decode(text.dropFirst(Self.prefix.count)),
      case let bytes = Array(all.dropLast(Self.checkCount)),
      all.suffix(Self.checkCount) == Blake2b.hash(bytes).bytes.prefix(Self.checkCount)
    else { throw .damaged }
    guard bytes.first == Self.version else { throw .tooNew }
    do { try self.init(decoding: Array(bytes.dropFirst())) } catch { throw .damaged }
  }
}

extension Invitation: CompactCodable {
  package func encode(into writer: inout Writer) {
    for key in [registry, checkpoint, server] { writer.fixed32(key) }
    writer.texts(addresses)
    writer.string(dht)
    writer.value(privacy)
    writer.buffer(secret)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (registry, checkpoint, server) = (try reader.fixed32(), try reader.fixed32(), try reader.fixed32())
    (addresses, dht) = (try reader.addresses(), try reader.string())
    (privacy, secret) = (try reader.value(), try reader.buffer())
  }
}

extension RegistryNode {
  private static let joinedKey = "hypertools/joined"

  /// The invitation with which the node joined. Its `secret` holds only the hash of the secret.
  package func joined() throws -> Invitation? { try kept(Self.joinedKey) }

  func keepJoined(_ invitation: Invitation) throws { try store.write { try keep(invitation, as: Self.joinedKey) } }

  package func hasUsed(_ invitation: Invitation) throws -> Bool {
    try joined()?.secret == Blake2b.hash(invitation.secret).bytes
  }

  package func remember(_ invitation: Invitation) throws {
    var kept = invitation
    kept.secret = Blake2b.hash(invitation.secret).bytes
    try store.write {
      let isEmpty = base.info.members == 0
      if isEmpty { try base.setCheckpoint(invitation.checkpoint) }
      try keep(kept, as: Self.joinedKey)
      // The invitation may be as old as the backup from which the node has its data.
      if isEmpty || invitation.privacy.isPrivate { try adopt(invitation.privacy) }
    }
  }

  /// Remembers an invitation without the way to its node, which belongs to the cluster from before a restore.
  private func keepDetached(secretHash: [UInt8], dht: String) throws {
    let kept = Invitation(
      registry: base.key, checkpoint: base.systemKey, server: serverKeyPair?.publicKey ?? Fixed32(), addresses: [],
      dht: dht, privacy: try privacy(), secret: secretHash)
    try keepJoined(kept)
  }

  /// Keeps a restored cluster from looking for the node and the DHT of the invitation in its backup.
  func forgetInviter() throws { try joined().map { try keepDetached(secretHash: $0.secret, dht: "") } }

  /// Takes only the DHT of an invitation, as if its operator had named that with `--dht`.
  package func rememberDHT(of invitation: Invitation) throws {
    try keepDetached(secretHash: Blake2b.hash(invitation.secret).bytes, dht: invitation.dht)
  }
}

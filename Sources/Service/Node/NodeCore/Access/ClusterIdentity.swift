import Autobase
package import ByteCoding
package import Corestore
import Hypercore

/// Which registry a node belongs to, and whom it lets in. It is stored with the secrets, so that a node which has lost
/// its database neither founds a registry with its old entries, nor shows a private one to strangers.
package struct ClusterIdentity: Equatable {
  let registry: Fixed32
  /// Whether the registry is private. Nil at a node that joins or was restored, and if the database was lost before this
  /// was saved, until a peer or the operator supplies the setting.
  package var privacy: Privacy?
  /// The server keys of the other members, from which the node recovers its log.
  package var members: [Fixed32] = []
  /// The encoded ``RestoreMark``; empty if the cluster was never restored.
  var restoreMark: [UInt8] = []
  /// The invitation with which the node has joined, without its secret. It decides where the node listens by default, and
  /// names a peer and the DHT.
  var invitation: Invitation?

  /// The identity stored with the secrets of a store; nil if it is missing or unreadable.
  static func of(_ store: Corestore) -> ClusterIdentity? {
    (try? (store.secrets as? SecretDirectory)?.note()).flatMap { try? ClusterIdentity(decoding: $0) }
  }
}

extension ClusterIdentity: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(registry)
    writer.array([privacy].compactMap(\.self))
    writer.array(members)
    if !restoreMark.isEmpty || invitation != nil { writer.buffer(restoreMark) }
    if let invitation { writer.value(invitation) }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    registry = try reader.fixed32()
    privacy = (try reader.array(minimumSize: 1) as [Privacy]).first
    members = try reader.array(minimumSize: 32)
    // The note may end before each of these fields.
    restoreMark = (try? reader.buffer()) ?? []
    invitation = try? reader.value()
  }
}

extension RegistryNode {
  /// Whether a store holds a registry, or its secrets name the one that it has lost.
  package static func hasRegistry(_ store: Corestore) throws -> Bool {
    try baseKey(in: store) != nil || store.hasEarlierPrimaryKey() && ClusterIdentity.of(store) != nil
  }

  package var identity: ClusterIdentity {
    var identity = ClusterIdentity(registry: base.key, privacy: Privacy())
    if let noted = ClusterIdentity.of(store), noted.registry == base.key {
      identity = noted
    } else if base.isRecovering, base.info.members == 0, store.secrets is SecretDirectory {
      identity.privacy = nil
    }
    if awaitsPrivacy, identity.privacy?.isPrivate != true { identity.privacy = nil }
    return identity
  }

  /// Whether the node lets no stranger in, since it cannot tell whether its registry is private.
  package var isPrivacyUnknown: Bool { identity.privacy == nil }

  /// Whether the node, lacking a stored identity, took its own key for the registry's, but its recovered log shows that
  /// it had joined: only a founder's first entry refers to no other. Such a node must never write, nor serve what it
  /// has fetched.
  package var isMistakenForFounder: Bool {
    guard base.isRecovering, localKey == base.key, let log = base.local else { return false }
    return (try? store.read { try OplogMessage(decoding: log.block(at: 0)) })?.heads.isEmpty == false
  }

  /// Whether the node took its own key for the registry's, and no peer has sent the first entry of its log. A node that
  /// had joined may never have written one.
  package var isUnprovenFounder: Bool {
    base.isRecovering && localKey == base.key && base.local?.length == 0 && isPrivacyUnknown
  }

  package func saveIdentity(_ privacy: Privacy?, members: [Fixed32]? = nil) throws {
    guard !store.isReadOnly, let secrets = store.secrets as? SecretDirectory else { return }
    var new = identity
    new.privacy = [new.privacy, privacy].compactMap(\.self).max()
    if let members { new.members = Array(members.prefix(1_024)) }
    if let mark = try restoreMark() { new.restoreMark = mark.encoded() }
    if var invitation = try joined() {
      // Without the secret, a repeated `--join` presents the invitation again, and so restores its checkpoint.
      invitation.secret = []
      new.invitation = invitation
    }
    if new != ClusterIdentity.of(store) { try secrets.setNote(new.encoded()) }
  }

  /// Reconciles the stored identity with the database: each gets the restore mark, invitation and privacy that it lacks.
  func loadIdentity() throws {
    guard !store.isReadOnly else { return }
    if let mark = try? RestoreMark(decoding: identity.restoreMark), try restoreMark() == nil { try adopt(mark) }
    if let invitation = identity.invitation, try joined() == nil { try keepJoined(invitation) }
    let noted = identity.privacy
    if let noted, try privacy() < noted { try adopt(noted) }
    // A node must start on a full disk, too.
    try? saveIdentity(noted.map { _ in try privacy() })
  }
}

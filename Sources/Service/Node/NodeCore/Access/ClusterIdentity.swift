import Autobase
package import ByteCoding
import Corestore
import Hypercore

/// Which registry a node belongs to, and whom it lets in. It lies with the secrets, so that a node which has lost its database
/// neither founds a registry with its old entries, nor shows a private one to strangers.
package struct ClusterIdentity: Equatable {
  let registry: Fixed32
  /// Nil when the database was lost before it was noted, until a member or the operator has told it.
  package var privacy: Privacy?
  /// The servers of the other members, from which the log must come back.
  package var members: [Fixed32] = []
  /// The encoded ``RestoreMark``; empty for none.
  var restoreMark: [UInt8] = []

  /// Nil for none, and for one that cannot be read: the node then acts as if it did not know.
  static func of(_ store: Corestore) -> ClusterIdentity? {
    (try? (store.secrets as? SecretDirectory)?.note()).flatMap { try? ClusterIdentity(decoding: $0) }
  }
}

extension ClusterIdentity: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(registry)
    writer.array([privacy].compactMap(\.self))
    writer.array(members)
    if !restoreMark.isEmpty { writer.buffer(restoreMark) }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    registry = try reader.fixed32()
    privacy = (try reader.array(minimumSize: 1) as [Privacy]).first
    members = try reader.array(minimumSize: 32)
    restoreMark = (try? reader.buffer()) ?? []
  }
}

extension RegistryNode {
  package var identity: ClusterIdentity {
    if let noted = ClusterIdentity.of(store), noted.registry == base.key { return noted }
    let isLost = base.isRecovering && base.info.members == 0 && store.secrets is SecretDirectory
    return ClusterIdentity(registry: base.key, privacy: isLost ? nil : Privacy())
  }

  /// Whether the node lets no stranger in, since it cannot tell whether its registry is private.
  package var doubtsPrivacy: Bool { identity.privacy == nil }

  /// Whether the node, for lack of a note, has taken its own key for the registry's, and its log has come back and shows that it
  /// had joined: only a founder's first entry refers to no other. It must never write then, nor show what it has fetched.
  package var isMistakenForFounder: Bool {
    guard base.isRecovering, localKey == base.key, let log = base.local else { return false }
    return (try? store.read { try OplogMessage(decoding: log.block(at: 0)) })?.heads.isEmpty == false
  }

  /// Whether it has taken its own key, and no peer has sent a first entry. A node that had joined may never have written one.
  package var isUnprovenFounder: Bool {
    base.isRecovering && localKey == base.key && base.local?.length == 0 && doubtsPrivacy
  }

  package func saveIdentity(_ privacy: Privacy?, members: [Fixed32]? = nil) throws {
    guard !store.isReadOnly, let secrets = store.secrets as? SecretDirectory else { return }
    var new = identity
    new.privacy = [new.privacy, privacy].compactMap(\.self).max()
    if let members { new.members = Array(members.prefix(1_024)) }
    if let mark = try restoreMark() { new.restoreMark = mark.encoded() }
    if new != ClusterIdentity.of(store) { try secrets.setNote(new.encoded()) }
  }

  /// Brings the note and the database up to each other.
  func loadIdentity() throws {
    guard !store.isReadOnly else { return }
    if let mark = try? RestoreMark(decoding: identity.restoreMark), try restoreMark() == nil { try adopt(mark) }
    let noted = identity.privacy
    if let noted, try privacy() < noted { try adopt(noted) }
    // A node must start on a full disk, too.
    try? saveIdentity(noted.map { _ in try privacy() })
  }
}

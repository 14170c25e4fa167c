import Autobase
package import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto

/// The invitations that a node has issued. They are stored beside its own log, so a node that is restored as a new one
/// does not accept them, and only as hashes, so no backup holds a secret.
package struct Invitations {
  package struct Item: Sendable {
    let hash: Fixed32
    /// When the invitation expires, in milliseconds since 1970.
    package let expiry: UInt64
    package let isPlain: Bool
    /// The writer key of the node that used the invitation; nil while it is unused.
    package fileprivate(set) var user: Fixed32?

    /// The short id by which operators refer to the invitation.
    package var id: String { String(KeyIdentifier.encode(hash).prefix(8)) }
    package func matches(_ secret: [UInt8]) -> Bool { constantTimeEqual(hash, Blake2b.hash(secret)) }
  }

  private static let storedName = "hypertools/invitations"

  package var items: [Item]
  private let log: (any LocalLog)?

  /// Loads the invitations of a node. Load, change and ``save()`` them in one transaction.
  package init(of node: RegistryNode) throws {
    log = node.base.local
    let bytes = try log?.userData(Self.storedName) ?? [0]
    var reader = Reader(bytes.span.bytes)
    items = try reader.array(minimumSize: 35)
  }

  package func save() throws { try log?.setUserData(Self.storedName, Writer.bytes { $0.array(items) }) }

  mutating func add(_ secret: [UInt8], expiry: UInt64, isPlain: Bool) -> Item {
    items.append(Item(hash: Blake2b.hash(secret), expiry: expiry, isPlain: isPlain))
    return items[items.count - 1]
  }

  /// Marks the invitation with this secret as used by `writer`.
  ///
  /// - Returns: the invitation; nil if this writer has used it before, and may have missed the answer.
  package mutating func use(_ secret: [UInt8], for writer: Fixed32, now: UInt64) throws(RegistryFailure) -> Item? {
    func refusal(_ text: String) -> RegistryFailure { .refused(text, .badInvitation) }
    guard let index = items.firstIndex(where: { $0.matches(secret) }) else {
      throw refusal("The invitation was withdrawn, or was not made by this node")
    }
    if items[index].user == writer { return nil }
    guard items[index].user == nil else { throw refusal("The invitation has already been used by another node") }
    guard now < items[index].expiry else { throw refusal("The invitation has expired") }
    items[index].user = writer
    return items[index]
  }
}

extension LiveStatus {
  /// Whether a new node could find this one.
  package var canBeReached: Bool { !addresses.isEmpty || !dht.isEmpty }
}

extension RegistryNode {
  /// How long an expired invitation is kept, so that a node that presents it is told that it has expired.
  private static let retentionMilliseconds: UInt64 = 30 * 86_400_000

  /// Gives out an invitation. Call it in a transaction.
  ///
  /// - Parameter lifetime: in milliseconds.
  package func invite(
    through live: LiveStatus, lifetime: UInt64, isPlain: Bool
  ) throws -> (Invitation, Invitations.Item) {
    let invitation = Invitation(
      registry: base.key, checkpoint: base.systemKey, server: try Self.serverKey(in: store),
      addresses: live.addresses, dht: live.dht, privacy: try privacy(), secret: Array(Fixed32.random().bytes.prefix(16))
    )
    var (all, now) = (try Invitations(of: self), SystemClock.milliseconds())
    all.items.removeAll { $0.user == nil && $0.expiry + Self.retentionMilliseconds < now }
    let item = all.add(invitation.secret, expiry: now + lifetime, isPlain: isPlain)
    try all.save()
    return (invitation, item)
  }
}

extension Invitations.Item: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(hash)
    writer.uint(expiry)
    writer.bool(isPlain)
    writer.buffer(user?.bytes ?? [])
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (hash, expiry, isPlain) = (try reader.fixed32(), try reader.uint(), try reader.bool())
    user = Fixed32(try reader.buffer())
  }
}

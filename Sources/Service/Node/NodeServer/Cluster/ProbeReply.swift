import Autobase
package import ByteCoding
import Corestore
import Hypercore
package import RegistryNode

/// What a node of a ``NamedCluster`` tells those that prove the secret.
package struct ProbeReply: Equatable, Sendable {
  package enum Role: UInt64, Sendable {
    /// The node was never a member, and asks to be added.
    case new
    case member
    /// The node was removed, or does not know its role yet.
    case other
  }

  package struct Database: Equatable, Sendable {
    /// The keys and the privacy that a new node starts with. It has no secret.
    package let invitation: Invitation
    /// The encoded `RestoreMark`; empty if the cluster was never restored.
    let restoreMark: [UInt8]
    let writer: Fixed32
    let role: Role
    /// Why this node does not add the caller; empty if there is nothing to tell.
    var refusal = ""

    /// Whether two nodes must stay apart. A new node gets the mark of a restored cluster only after it has connected.
    func isForeign(to other: Self) -> Bool {
      invitation.registry != other.invitation.registry
        || role == .member && other.role == .member && restoreMark != other.restoreMark
    }
  }

  let process: Fixed32
  let list: String
  /// Nil while the node waits to create or join one.
  let database: Database?
}

extension ProbeReply.Database {
  init(of node: RegistryNode, server: Fixed32, dht: String) throws {
    self = try node.base.reading {
      let (base, writer) = (node.base, node.localKey ?? Fixed32())
      let member = try? base.member(writer)
      let isNew = member == nil && base.local?.length == 0 && !base.isRecovering
      return Self(
        invitation: Invitation(
          registry: base.key, checkpoint: base.systemKey, server: server, addresses: [], dht: dht,
          privacy: try node.privacy(), secret: []),
        restoreMark: try node.restoreMark()?.encoded() ?? [], writer: writer,
        role: isNew ? .new : member?.isRemoved == false && !base.isRecovering ? .member : .other)
    }
  }
}

extension ProbeReply: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(process)
    writer.string(list)
    writer.bool(database != nil)
    guard let database else { return }
    writer.value(database.invitation)
    writer.buffer(database.restoreMark)
    writer.fixed32(database.writer)
    writer.uint(database.role.rawValue)
    writer.string(database.refusal)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (process, list) = (try reader.fixed32(), try reader.string())
    guard try reader.bool() else {
      database = nil
      return
    }
    database = Database(
      invitation: try reader.value(), restoreMark: try reader.buffer(), writer: try reader.fixed32(),
      role: Role(rawValue: try reader.uint()) ?? .other, refusal: try reader.string())
  }
}

import Autobase
import ByteCoding

/// What the ``PeerPart`` tells the ``OrderPart``, besides the blocks that it stores. It is a state, not a message, so a
/// restarted stage misses nothing.
struct ReplicationState: Equatable {
  /// The greatest length that peers claim for the system view, if that is more than is stored.
  var system: Checkout?
  /// What the peers have of the node's own log, while the node is not sure where it ends.
  var ownLog: [Autobase.LocalPeer] = []
  /// The server keys of the peers that have any of the node's own log.
  var ownLogHolders: [Fixed32] = []
  /// Those of them that have more of it than the node. The `peers` stage acts on this itself, so its note leaves it out.
  var longerOwnLogHolders: [Fixed32] = []
  /// The writers that peers have announced, in the order of their keys.
  var hints: [Autobase.Hint] = []
  /// Increases with each announcement, since the base may have dropped an equal one.
  var announcementCount: UInt64 = 0
  var company = Company()
  /// What connected writers have signed ahead of their logs.
  var signatures: [Fixed32: [UInt8]] = [:]
  /// Changes when somebody has requested votes, at this node or at a peer. Encoded by ``StageNote``, not with the other fields.
  var voteRequestCount: UInt64 = 0
}

extension ReplicationState: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.fixed32(system?.key ?? Fixed32())
    writer.uint64(system?.length ?? 0)
    writer.uint(UInt64(ownLog.count))
    for peer in ownLog {
      writer.uint64(peer.length)
      writer.bool(peer.isSynced)
    }
    writer.uint(UInt64(hints.count))
    for hint in hints {
      writer.fixed32(hint.key)
      writer.bool(hint.length != nil)
      writer.uint64(hint.length ?? 0)
    }
    writer.uint(announcementCount)
    writer.value(company)
    writer.uint(UInt64(signatures.count))
    for (key, message) in signatures {
      writer.fixed32(key)
      writer.buffer(message)
    }
    writer.array(ownLogHolders)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    let claimed = Checkout(key: try reader.fixed32(), length: try reader.uint64())
    if claimed.length > 0 { system = claimed }
    for _ in 0..<(try reader.count()) {
      ownLog.append(Autobase.LocalPeer(length: try reader.uint64(), isSynced: try reader.bool()))
    }
    for _ in 0..<(try reader.count()) {
      let (key, hasLength, length) = (try reader.fixed32(), try reader.bool(), try reader.uint64())
      hints.append(Autobase.Hint(key: key, length: hasLength ? length : nil))
    }
    announcementCount = try reader.uint()
    company = try reader.value()
    for _ in 0..<(try reader.count()) {
      let key = try reader.fixed32()
      signatures[key] = try reader.buffer()
    }
    ownLogHolders = (try? reader.array(minimumSize: 32)) ?? []
  }
}

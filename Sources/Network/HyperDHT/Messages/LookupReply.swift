public import ByteCoding

/// The peers that announced a topic, as far as one node knows.
///
/// ```
/// array(PeerRecord) peers ‖ uint bump
/// ```
///
/// Nodes from before 2025-09 leave the bump out; it reads as 0.
///
/// Source: docs/reference/formats/hyperdht.md §2.2.
public struct LookupReply: Sendable, Hashable {
  /// At most ``maximumPeerCount`` of the peers that the node knows.
  public var peers: [PeerRecord]
  /// The latest time, in milliseconds since 1970, at which a peer asked the others to look the topic up again; 0 if
  /// none did.
  public var bump: UInt64

  public init(peers: [PeerRecord], bump: UInt64 = 0) {
    self.peers = peers
    self.bump = bump
  }

  /// The most peers that a node sends.
  public static let maximumPeerCount = 20
}

extension LookupReply: CompactCodable {
  public func measure(_ size: inout Size) {
    size.array(peers)
    size.uint(bump)
  }

  public func encode(into writer: inout Writer) {
    writer.array(peers)
    writer.uint(bump)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    peers = try reader.array(minimumSize: PeerRecord.minimumSize)
    bump = reader.remaining > 0 ? try reader.uint() : 0
  }
}

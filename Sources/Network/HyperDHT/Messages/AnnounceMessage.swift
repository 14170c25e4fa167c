public import ByteCoding

/// The value of an ANNOUNCE or UNANNOUNCE.
///
/// ```
/// uint flags {1: peer, 2: refresh, 4: signature, 8: bump}
/// [PeerRecord peer] ‖ [fixed32 refresh] ‖ [fixed64 signature] ‖ [uint bump]
/// ```
///
/// With a refresh value alone it renews an earlier announcement.
///
/// Source: docs/reference/formats/hyperdht.md §2.3.
public struct AnnounceMessage: Sendable, Hashable {
  /// The announced peer.
  public var peer: PeerRecord?
  /// In a full announcement the hash of a secret that will renew it; alone, that secret.
  public var refresh: Fixed32?
  /// 64 bytes, see ``AnnounceSignable``.
  public var signature: [UInt8]?
  /// The time at which others shall look the topic up again, in milliseconds since 1970; 0 for none.
  public var bump: UInt64

  /// Creates a message. A signature has 64 bytes.
  public init(peer: PeerRecord?, refresh: Fixed32? = nil, signature: [UInt8]? = nil, bump: UInt64 = 0) {
    precondition(signature == nil || signature?.count == 64, "a signature has 64 bytes")
    self.peer = peer
    self.refresh = refresh
    self.signature = signature
    self.bump = bump
  }

  private var flags: UInt64 {
    (peer == nil ? 0 : 1) | (refresh == nil ? 0 : 2) | (signature == nil ? 0 : 4) | (bump == 0 ? 0 : 8)
  }
}

extension AnnounceMessage: CompactCodable {
  public func measure(_ size: inout Size) {
    size.uint(flags)
    if let peer { size.value(peer) }
    if refresh != nil { size.fixed32() }
    if signature != nil { size.fixed64() }
    if bump != 0 { size.uint(bump) }
  }

  public func encode(into writer: inout Writer) {
    writer.uint(flags)
    if let peer { writer.value(peer) }
    if let refresh { writer.fixed32(refresh) }
    if let signature { writer.fixed64(signature) }
    if bump != 0 { writer.uint(bump) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    peer = flags & 1 != 0 ? try reader.value() : nil
    refresh = flags & 2 != 0 ? try reader.fixed32() : nil
    signature = flags & 4 != 0 ? try reader.fixed64() : nil
    bump = flags & 8 != 0 ? try reader.uint() : 0
  }
}

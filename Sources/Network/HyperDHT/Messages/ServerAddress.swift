public import ByteCoding
public import DHTRPC

/// The key of a server with the nodes to ask first for it, as the module `hyperdht-address` writes them.
///
/// ```
/// fixed32 publicKey ‖ uint flags ‖ [1] array(ipv4Address) nodes
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §5.3.
public struct ServerAddress: Sendable, Hashable {
  public var publicKey: Fixed32
  public var nodes: [DHTAddress]?

  public init(publicKey: Fixed32, nodes: [DHTAddress]? = nil) {
    self.publicKey = publicKey
    self.nodes = nodes
  }
}

extension ServerAddress: CompactCodable {
  public func measure(_ size: inout Size) {
    size.fixed32()
    size.uint(1)
    if let nodes { size.array(nodes) }
  }

  public func encode(into writer: inout Writer) {
    writer.fixed32(publicKey)
    writer.uint(nodes == nil ? 0 : 1)
    if let nodes { writer.array(nodes) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    publicKey = try reader.fixed32()
    // A key alone is an address, too.
    let flags = reader.remaining == 0 ? 0 : try reader.uint()
    nodes = flags & 1 == 0 ? nil : try reader.addresses()
  }
}

public import ByteCoding
internal import HypercoreCrypto

/// The key and address of another node, written `KEY@HOST:PORT`, `KEY@[IPV6]:PORT` or `KEY@unix:PATH`. A node at the
/// address ``TransportAddress/dht`` is written `KEY`.
public struct PeerAddress: Hashable, Sendable {
  /// The only public key that this side accepts of the node.
  public let publicKey: Fixed32
  /// The address it listens on.
  public let address: TransportAddress

  /// A peer with this key at this address.
  public init(publicKey: Fixed32, address: TransportAddress) {
    self.publicKey = publicKey
    self.address = address
  }

  /// Where the node is, for messages: its address, or its key when it is found by that.
  package var place: String { address == .dht ? description : "\(address)" }
  /// Whether only the address is known.
  package var lacksKey: Bool { publicKey == Fixed32() }

  /// Parses a key with an address; nil when the text is malformed or names port 0.
  public init?(_ text: String) {
    guard let sign = text.firstIndex(of: "@"), let key = try? KeyIdentifier.decode(String(text[..<sign])),
      let address = TransportAddress(String(text[text.index(after: sign)...]))
    else { return nil }
    if case .tcp(_, port: 0) = address { return nil }
    self.init(publicKey: key, address: address)
  }
}

extension PeerAddress: CustomStringConvertible {
  /// The text form.
  public var description: String {
    let key = KeyIdentifier.encode(publicKey)
    return address == .dht ? key : "\(key)@\(address)"
  }
}

/// How a peer can be reached from outside, as it says itself.
///
/// Source: docs/reference/formats/hyperdht.md §4.3.
public struct Firewall: RawRepresentable, Sendable, Hashable {
  public var rawValue: UInt64

  public init(rawValue: UInt64) { self.rawValue = rawValue }

  /// The peer does not know.
  public static let unknown = Firewall(rawValue: 0)
  /// Any peer can send to its address.
  public static let open = Firewall(rawValue: 1)
  /// It is behind a NAT that shows the same port to all.
  public static let consistent = Firewall(rawValue: 2)
  /// It is behind a NAT that shows each destination a different port.
  public static let random = Firewall(rawValue: 3)
}

/// Why a peer refuses to continue, inside the encrypted payloads.
///
/// Source: docs/reference/formats/hyperdht.md §4.3.
public struct PeerError: RawRepresentable, Sendable, Hashable {
  public var rawValue: UInt64

  public init(rawValue: UInt64) { self.rawValue = rawValue }

  /// There is no error.
  public static let none = PeerError(rawValue: 0)
  /// The peer gives up.
  public static let aborted = PeerError(rawValue: 1)
  /// The peer does not know the version of the payload.
  public static let versionMismatch = PeerError(rawValue: 2)
  /// The peer is busy with other connections.
  public static let tryLater = PeerError(rawValue: 3)
}

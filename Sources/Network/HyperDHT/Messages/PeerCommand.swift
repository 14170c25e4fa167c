/// The commands that HyperDHT adds to the DHT's own ones.
///
/// Source: docs/reference/formats/hyperdht.md §1.
public enum PeerCommand: UInt64, Sendable, CaseIterable {
  /// Carries a handshake to the server of a key.
  case handshake = 0
  /// Carries a message about holepunching to the server of a key.
  case holepunch = 1
  /// Asks for the server that announced a key as its own.
  case findPeer = 2
  /// Asks for the peers that announced a topic.
  case lookup = 3
  /// Announces a key or a topic.
  case announce = 4
  /// Takes an announcement back.
  case unannounce = 5
  /// Stores a signed value under a key.
  case mutablePut = 6
  /// Asks for the signed value of a key.
  case mutableGet = 7
  /// Stores a value under its hash.
  case immutablePut = 8
  /// Asks for the value of a hash.
  case immutableGet = 9
  /// Calls an extension of the node by name.
  case plugin = 10
}

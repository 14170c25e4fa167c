public import ByteCoding
internal import HypercoreCrypto

/// The constants that make a signature or hash for one command invalid for any other. Their numbers are
/// those of the commands.
///
/// Source: docs/reference/formats/hyperdht.md §1.1.
enum PeerNamespace {
  static let handshake = of(.handshake)
  static let holepunch = of(.holepunch)
  static let announce = of(.announce)
  static let unannounce = of(.unannounce)
  static let mutablePut = of(.mutablePut)

  static func of(_ command: PeerCommand) -> Fixed32 { namespace("hyperswarm/dht", UInt8(command.rawValue)) }
}

/// The place of a public key, or of a value, in the DHT: its hash.
///
/// Source: docs/reference/formats/hyperdht.md §1.1.
public enum DHTTarget {
  /// Where a peer announces its key.
  public static func of(_ publicKey: Fixed32) -> Fixed32 {
    var hasher = Blake2b()
    hasher.update(publicKey)
    return hasher.finalize32()
  }

  /// Where an immutable value is stored.
  public static func of(_ value: [UInt8]) -> Fixed32 { Blake2b.hash(value) }
}

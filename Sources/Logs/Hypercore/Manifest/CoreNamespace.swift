public import ByteCoding
internal import HypercoreCrypto

/// Constants that separate the hashes and signatures for different purposes: `namespace("hypercore", n)`
/// (docs/reference/formats/hypercore.md §3).
public enum CoreNamespace {
  /// Begins the signed bytes of a tree.
  public static let tree = namespace("hypercore", 0)
  /// Begins the hashed bytes of a core key.
  public static let manifest = namespace("hypercore", 3)
  /// The default namespace of signers.
  public static let signer = namespace("hypercore", 4)
  /// Begins the hashed bytes of a block key.
  public static let encryption = namespace("hypercore", 5)
}

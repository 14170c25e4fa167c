public import ByteCoding
internal import HypercoreCrypto

/// Constants that separate the different uses of hashes: `namespace("autobase", n)` and
/// `namespace("autobase/entropy", n)` (docs/reference/formats/autobase.md, constants).
public enum AutobaseNamespace {
  /// Hash prefix for the namespace of a view's signers.
  public static let signer = namespace("autobase", 0)
  /// Hash prefix for the key of a view's blocks.
  public static let viewBlockKey = namespace("autobase", 1)
  /// Hash prefix for the key of the hash in an encrypted block's header.
  public static let hashKey = namespace("autobase", 2)
  /// Hash prefix for the payload of an encryption descriptor.
  public static let encryption = namespace("autobase", 3)
  /// The entropy before the first change of indexers.
  public static let genesisEntropy = namespace("autobase/entropy", 0)
  /// Hash prefix for every later entropy.
  public static let entropy = namespace("autobase/entropy", 1)
}

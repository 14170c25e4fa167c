public import ByteCoding

/// Derives the namespaces and key pairs of a store from its primary key. Those 32 bytes are the only secret of a store.
///
/// | value | rule |
/// |---|---|
/// | root namespace | 32 zero bytes |
/// | child namespace | `H(parent ‖ name)` |
/// | seed of a key pair | BLAKE2b keyed with the primary key over `NS ‖ namespace ‖ name`, `NS = namespace("corestore", 0)` |
///
/// Names are bytes; a text stands for its UTF-8 bytes.
///
/// Source: docs/reference/formats/hypercore.md §6.
public enum StoreDerivation {
  /// The namespace of a store that has no parent.
  public static let rootNamespace = Fixed32()

  private static let constant = HypercoreCrypto.namespace("corestore", 0)

  /// The namespace of the child `name` of `parent`.
  public static func namespace(of parent: Fixed32, name: [UInt8]) -> Fixed32 {
    var hasher = Blake2b()
    hasher.update(parent)
    hasher.update(name)
    return hasher.finalize32()
  }

  /// The seed of the key pair `name` in `namespace`.
  public static func seed(primaryKey: Fixed32, namespace: Fixed32, name: [UInt8]) -> Fixed32 {
    var hasher = Blake2b(key: primaryKey.bytes)
    hasher.update(constant)
    hasher.update(namespace)
    hasher.update(name)
    return hasher.finalize32()
  }

  /// The Ed25519 key pair `name` in `namespace`.
  public static func keyPair(primaryKey: Fixed32, namespace: Fixed32, name: [UInt8]) -> KeyPair {
    KeyPair(seed: seed(primaryKey: primaryKey, namespace: namespace, name: name))
  }
}

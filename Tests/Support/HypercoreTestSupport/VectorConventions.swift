public import CompactEncoding
import Hypercore
public import HypercoreCrypto
public import JSON
import TestSupport

/// Conventions of all vector files that none of them states. A test takes keys and blocks from its own file or from
/// here, never from another file, which may have been made anew with others.
public enum VectorConventions {
  /// Seeds and primary keys are one byte, 32 times: that of key pair k is k.
  public static let seeds: [Fixed32] = (UInt8.min ... .max).compactMap { Fixed32([UInt8](repeating: $0, count: 32)) }

  private static let keyPairs = seeds.map { KeyPair(seed: $0) }

  /// The key pair that matches the description in a file.
  ///
  /// - Throws: `VectorError` when none does.
  public static func keyPair(where fits: (KeyPair) throws -> Bool) throws -> KeyPair {
    guard let pair = try keyPairs.first(where: fits) else { throw VectorError("no key pair of the vectors fits") }
    return pair
  }

  /// The key pair with that public key, or whose log has that key.
  public static func keyPair(ofCore key: Fixed32) throws -> KeyPair {
    try keyPair { $0.publicKey == key || Manifest(publicKey: $0.publicKey).key == key }
  }

  /// The primary key of a store that gives the key pairs in a file, by the names of the logs.
  ///
  /// - Throws: `VectorError` when none does.
  public static func primaryKey(where fits: ((_ name: String) -> KeyPair) throws -> Bool) throws -> Fixed32 {
    for seed in seeds {
      let keyPair = { (name: String) in
        StoreDerivation.keyPair(primaryKey: seed, namespace: StoreDerivation.rootNamespace, name: Array(name.utf8))
      }
      if try fits(keyPair) { return seed }
    }
    throw VectorError("no primary key of the vectors fits")
  }

  /// Whether a key pair signed the state of a log that holds the blocks of the vectors: `{length, fork, signature}`.
  public static func isSigner(_ pair: KeyPair, of state: JSON) throws -> Bool {
    var batch = MerkleBatch(MerkleTree())
    batch.append(contentsOf: vectorBlocks(0..<(try state.number("length"))))
    var tree = batch.tree
    tree.fork = try state.number("fork")
    return Verifier(manifest: Manifest(publicKey: pair.publicKey)).accepts(tree, signature: try state.hex("signature"))
  }
}

/// The block rule of the vectors: "block-<i>" repeated (i mod 4) + 1 times, block 13 empty.
public func vectorBlock(_ index: UInt64) -> [UInt8] {
  index == 13 ? [] : Array(String(repeating: "block-\(index)", count: Int(index % 4) + 1).utf8)
}

/// The blocks of the vectors at some indexes.
public func vectorBlocks(_ range: Range<UInt64>) -> [[UInt8]] { range.map(vectorBlock) }

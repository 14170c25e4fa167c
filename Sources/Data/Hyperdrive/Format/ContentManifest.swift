import ByteCoding
public import Hypercore
import HypercoreCrypto

extension Manifest {
  private static let contents = namespace("hyperdrive", 0)

  /// The manifest of the log that holds the contents of a drive, from the manifest of the drive. Nil for version 0:
  /// such a drive names that log in its first block.
  ///
  /// The same key pairs sign both logs. Their namespaces differ, so that no signature fits the other log.
  ///
  /// Source: docs/reference/formats/hyperdrive.md §2.2.
  public var ofDriveContents: Manifest? {
    guard version >= 1 else { return nil }
    let key = key
    return Manifest(
      version: version, allowPatch: allowPatch, quorum: quorum,
      signers: signers.map { signer in
        let namespace = Blake2b.hash([Self.contents.bytes, key.bytes, signer.namespace.bytes])
        return Signer(publicKey: signer.publicKey, namespace: namespace)
      })
  }
}

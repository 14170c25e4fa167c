import Hypercore
import HypercoreCrypto

extension Autobase {
  /// Whether the signers of the system view have applied the same nodes in the same way: the newest signature of
  /// one of them matches the locally computed blocks. For a base that is rebuilt from its oplogs, this shows
  /// whether its `apply` is the right one.
  ///
  /// - Returns: nil if no signer has signed more than the prologue of the system core, or only blocks that are not
  ///   final here.
  public func agreesWithSigners() throws -> Bool? {
    let manifest = system.view.manifest
    var hasSignature = false
    for source in signatures.sources where source.signer < manifest.signers.count {
      guard source.state.digest?.value == system.view.key, let signed = source.state.system?.value,
        manifest.prologue?.length ?? 0 < signed.length, signed.length <= indexedLength
      else { continue }
      hasSignature = true
      let tree = try system.view.tree(at: signed.length)
      let bytes = Signable.core(system.view.key).bytes(treeHash: tree.hash, length: signed.length, fork: 0)
      let publicKey = manifest.signers[source.signer].publicKey
      if verifySignature(signed.signature, of: bytes, publicKey: publicKey) { return true }
    }
    return hasSignature ? false : nil
  }
}

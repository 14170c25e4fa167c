import ByteCoding
package import Hypercore
import HypercoreCrypto

/// A change of the indexers after which no majority is known to have the same views
/// (docs/internals/adr/0041-views-that-differ.md).
///
/// The new cores begin with what this base has computed, and a prologue needs no signature. So each core keeps the key and the
/// signed length of the one before (``View/former``), and the rest of its prologue counts as unsigned, until a majority of
/// the new indexers or of the old ones has confirmed it.
struct Handover {
  private let base: Autobase
  private let formerSystem: Checkout
  private let formerCore: Manifest

  /// Nil when the last change is confirmed.
  init?(_ base: Autobase) throws {
    guard let former = base.system.view.former, let core = try base.storage.view(key: former.key) else { return nil }
    (self.base, formerSystem, formerCore) = (base, former, core.manifest)
  }

  func isFormerMajority(_ signers: [Fixed32]) -> Bool {
    formerCore.signerLogs.count(where: signers.contains) >= formerCore.quorum
  }

  /// The signers that are not known to have the same views, and how many of them are needed; nil if none are.
  func wait() throws -> AutobaseStatus.Wait? {
    guard base.signedLength <= base.system.view.manifest.start else { return nil }
    let agreeing = try base.signatures.sources.filter(agrees).map(\.key)
    let needed = Int(clamping: base.system.view.manifest.quorum) - agreeing.count
    guard needed > 0, !isFormerMajority(agreeing) else { return nil }
    return .signatures(from: base.signatures.sources.map(\.key).filter { !agreeing.contains($0) }, needed: needed)
  }

  /// The key of a core depends on its prologue. A JavaScript indexer names the new core only if it has not signed all of
  /// that in the old one.
  private func agrees(_ source: CheckpointSource) throws -> Bool {
    if source.logged.digest?.value == base.systemKey || base.isExcusedFromHandovers?(source.key) == true { return true }
    guard source.logged.digest?.value == formerSystem.key else { return false }
    return try base.userViews.allSatisfy { view in
      guard let former = view.former, case let start = view.manifest.start, start > 0 else { return true }
      guard let signed = base.signature(of: view, in: source.logged), signed.length == start else { return false }
      let bytes = Signable.core(former.key).bytes(treeHash: try view.treeHash(at: start), length: start, fork: 0)
      return verifySignature(signed.signature, of: bytes, publicKey: view.manifest.signers[source.signer].publicKey)
    }
  }

  /// The newest state that a majority has signed, which may lie several changes back.
  func signedState() throws -> Checkout {
    var state = formerSystem
    while let core = try base.storage.view(key: state.key), core.signedLog.length <= core.manifest.start,
      let earlier = try core.former()
    {
      state = earlier
    }
    return state
  }
}

extension Autobase {
  /// Whether views begin with blocks that no majority is known to have computed.
  package var hasUnconfirmedPrologue: Bool { userViews.contains { $0.signedLength < $0.fixedLength } }

  func confirmHandover() throws {
    guard allViews.contains(where: { $0.former != nil }) else { return }
    try readSignatures()
    guard try Handover(self)?.wait() == nil else { return }
    for view in allViews { try view.setFormer(nil) }
    changeCount += 1
  }
}

extension ViewStorage {
  func former() throws -> Checkout? { try userData(UserDataKey.former).map { try Checkout(decoding: $0) } }
}

extension Hypercore {
  /// For the core of a view: the same as ``View/signedLength``.
  package func signedViewLength() throws -> UInt64 {
    guard length == manifest?.start, let former = try userData(UserDataKey.former) else { return length }
    return min(length, try Checkout(decoding: former).length)
  }
}

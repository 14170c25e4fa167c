import ByteCoding
package import Hypercore
import HypercoreCrypto

/// A change of the indexers after which no majority is known to have the same views
/// (docs/internals/adr/0041-views-that-differ.md).
///
/// The new cores begin with what this base has computed, and a prologue needs no signature. So each core keeps the key and
/// the signed length of the former core (``View/former``). The rest of its prologue counts as unsigned, until a majority
/// of the new indexers or of the former indexers has confirmed that prologue.
struct Handover {
  private let base: Autobase
  /// The key and the signed length of the system core before the change.
  private let formerSystem: Checkout
  private let formerManifest: Manifest

  /// The open handover of a base, or nil if the last change of the indexers is confirmed.
  init?(_ base: Autobase) throws {
    guard let former = base.system.view.former, let core = try base.storage.view(key: former.key) else { return nil }
    self.base = base
    formerSystem = former
    formerManifest = core.manifest
  }

  /// Whether these signers include a majority of the indexers before the change.
  func isFormerMajority(_ signers: [Fixed32]) -> Bool {
    formerManifest.signerLogs.count(where: signers.contains) >= formerManifest.quorum
  }

  /// The signers that are not known to have the same views, and how many of them are needed; nil if none is needed.
  func wait() throws -> AutobaseStatus.Wait? {
    let isNewCoreSigned = base.signedLength > base.system.view.manifest.start
    if isNewCoreSigned { return nil }
    let agreeing = try base.signatures.sources.filter(agrees).map(\.key)
    let neededCount = Int(clamping: base.system.view.manifest.quorum) - agreeing.count
    let isConfirmed = neededCount <= 0 || isFormerMajority(agreeing)
    if isConfirmed { return nil }
    let missing = base.signatures.sources.map(\.key).filter { !agreeing.contains($0) }
    return .signatures(from: missing, needed: neededCount)
  }

  /// Whether a signer counts as having the same views as this base.
  private func agrees(_ source: CheckpointSource) throws -> Bool {
    let namedCore = source.logged.digest?.value
    // The key of a core depends on its prologue, so a signer that names the new core has the same views.
    if namedCore == base.systemKey { return true }
    // A JavaScript indexer names the new core only if it has not signed the whole prologue in the former core.
    guard namedCore == formerSystem.key else { return false }
    return try base.userViews.allSatisfy { try hasSignedPrologue(of: $0, source) }
  }

  /// Whether a signer has signed, in the former core of a view, exactly the blocks with which the new core begins.
  private func hasSignedPrologue(of view: View, _ source: CheckpointSource) throws -> Bool {
    let start = view.manifest.start
    guard let former = view.former, start > 0 else { return true }
    guard let signed = base.signature(of: view, in: source.logged), signed.length == start else { return false }
    let treeHash = try view.treeHash(at: start)
    let bytes = Signable.core(former.key).bytes(treeHash: treeHash, length: start, fork: 0)
    return verifySignature(signed.signature, of: bytes, publicKey: view.manifest.signers[source.signer].publicKey)
  }

  /// The newest state that a majority has signed, which may lie several changes back.
  func signedState() throws -> Checkout {
    var state = formerSystem
    while let core = try base.storage.view(key: state.key) {
      let isSignedBeyondPrologue = core.signedLog.length > core.manifest.start
      guard !isSignedBeyondPrologue, let earlier = try core.former() else { break }
      state = earlier
    }
    return state
  }
}

extension Autobase {
  /// Whether views begin with blocks that no majority is known to have computed.
  package var hasUnconfirmedPrologue: Bool { userViews.contains { $0.signedLength < $0.fixedLength } }

  /// Ends the ``Handover`` if a majority has confirmed it. The prologues of the views then count as signed.
  func confirmHandover() throws {
    let isHandoverOpen = allViews.contains { $0.former != nil }
    guard isHandoverOpen else { return }
    try readSignatures()
    guard try Handover(self)?.wait() == nil else { return }
    for view in allViews { try view.setFormer(nil) }
    changeCount += 1
  }
}

extension ViewStorage {
  /// The stored value of ``View/former``.
  func former() throws -> Checkout? { try userData(UserDataKey.former).map { try Checkout(decoding: $0) } }
}

extension Hypercore {
  /// The ``View/signedLength`` of the view that this core stores.
  package func signedViewLength() throws -> UInt64 {
    let hasOnlyPrologue = length == manifest?.start
    guard hasOnlyPrologue, let former = try userData(UserDataKey.former) else { return length }
    return min(length, try Checkout(decoding: former).length)
  }
}

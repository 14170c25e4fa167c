import AutobaseOrder
import ByteCoding
import Hypercore
import HypercoreCrypto

/// A replacement of the indexers that `apply` requested.
struct PendingFork {
  let indexers: [Fixed32]
  /// The system length from which the new indexers continue.
  let length: UInt64
}

/// Replaces the indexers without their consent, for a base that has lost its quorum for good
/// (docs/reference/formats/autobase.md §11.6).
///
/// All views move to cores of the new indexers, which start with the content of the old cores at one system length.
/// The system view gets version 2 and its own entropy. A descriptor with a hash of the entropy is appended to
/// `_encryption`, and the keys of later blocks are derived from it.
extension Autobase {
  /// Whether the indexers may be replaced: `system` must be a state of the current system core that is final with
  /// this update, and every new indexer must be a member with a known log.
  func canFork(to indexers: [Fixed32], from system: Checkout) throws -> Bool {
    guard !indexers.isEmpty, Set(indexers).count == indexers.count else { return false }
    guard system.key == self.system.view.key, system.length <= tip.end(of: round.indexedCount).systemLength,
      canRewind(to: system.length)
    else { return false }
    for key in indexers {
      guard let member = try self.system.get(key), member.length > 0, !member.isRemoved else { return false }
    }
    return true
  }

  /// The newest state from which the indexers can be replaced, which is the indexed state. Nil if the views cannot
  /// be truncated to it because blocks are missing after a fast-forward.
  public var replacementStart: Checkout? {
    canRewind(to: indexedLength) ? Checkout(key: system.view.key, length: indexedLength) : nil
  }

  /// Whether a flush ended at this system length and all views can be truncated to it. After a fast-forward,
  /// earlier blocks may not be stored. The base then finds the new core of the other members by itself: see
  /// ``FastForward``.
  private func canRewind(to length: UInt64) -> Bool {
    guard length > 0, length <= system.length, let info = try? system.info(at: length) else { return false }
    let lengths = userViews.map(info.length)
    return zip(userViews + [encryption, system.view], lengths + [info.encryptionLength, length]).allSatisfy {
      (try? $0.tree(at: min($1, $0.length))) != nil
    }
  }

  /// Stores a round in which the indexers were replaced, and moves all views. Drops everything applied after the
  /// fork's length: the new indexers order it again.
  func performFork(_ fork: PendingFork, _ localEntries: PermittedEntries) throws {
    if fork.length > indexedLength { try index(round.indexedCount) }
    try truncate(to: fork.length, isForking: true)
    tip.reset()
    let signers = try fork.indexers.map { try ViewSet.manifest(of: $0, storage) }
    let entropy = ViewIdentity.nextEntropy(after: info.entropy, length: fork.length, indexers: fork.indexers)
    let version = max(system.view.manifest.version, SystemInfo.maximumVersion)
    func next(_ view: View, linked: [Fixed32]? = nil) throws -> Manifest {
      let prologue = Manifest.Prologue(hash: try view.tree(at: view.length).hash, length: view.length)
      // Blocks from before key rotation stay as they are. An empty view starts like one of a peer that joins later,
      // which cannot know that the view is older.
      let data: [UInt8]? =
        if view.length == 0 { nil } else if view.manifest.version > 1 { view.manifest.userData } else {
          ManifestData(legacyBlocks: view.length).encoded()
        }
      return identity.manifest(
        view.name, indexers: signers, prologue: prologue, version: version, entropy: entropy, linked: linked,
        userData: data)
    }
    let manifests = try writing {
      var moves = try userViews.map { (view: $0, manifest: try next($0)) }
      let views = moves.filter { $0.view.length > 0 }.map { Checkout(key: $0.manifest.key, length: $0.view.length) }
      let payload = Blake2b.hash([AutobaseNamespace.encryption.bytes, entropy.bytes])
      try encryption.append([EncryptionDescriptor(payload: payload.bytes).encoded()])
      let linked = try next(encryption)
      moves.append((encryption, linked))
      try system.replaceIndexers(fork.indexers, views: views, encryptionLength: encryption.length)
      moves.append((system.view, try next(system.view, linked: [linked.key])))
      return moves
    }
    tip.begin(at: system.length, info)
    try flush(localEntries, next: manifests[manifests.count - 1].manifest.key, isForking: true)
    // Signatures at this length or beyond belong to the old core.
    if signatures.signedLength >= indexedLength { signatures.own.dropSignatures() }
    try move(manifests)
    try keys.update(encryption)
    for view in allViews { view.updateKeys() }
    for view in userViews { view.mappedIndex = nil }
    for (index, view) in userViews.filter({ $0.length > 0 }).enumerated() { view.mappedIndex = index }
    system.reservedViews = 0
  }
}

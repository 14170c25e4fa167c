import AutobaseOrder
import ByteCoding
import Hypercore
import HypercoreCrypto

extension Autobase {
  /// The manifest that a view gets with the indexers of the current info.
  func nextManifest(_ view: View, length: UInt64, _ indexers: [Manifest]) throws -> Manifest {
    identity.manifest(
      view.name, indexers: indexers,
      prologue: Manifest.Prologue(hash: try view.tree(at: length).hash, length: length),
      version: system.view.manifest.version, entropy: info.entropy, linked: view.manifest.linked,
      userData: view.manifest.userData)
  }

  /// Computes the keys that the views will have once the current node, which changes the indexers, is indexed.
  func setNextKeys() throws {
    system.updateEntropy()
    let indexers = try info.indexers.map { try ViewSet.manifest(of: $0.key, storage) }
    for view in userViews { view.systemKey = try nextManifest(view, length: view.length, indexers).key }
  }

  /// Stores a round whose last indexed node changed the set of indexers, and moves all views to the cores of the
  /// new set. Drops everything applied after that node: it is ordered and applied again (docs/reference/formats/autobase.md
  /// §9).
  func migrate(_ localEntries: PermittedEntries) throws {
    try truncate(to: indexedLength)
    tip.reset()
    let indexers = try info.indexers.map { try ViewSet.manifest(of: $0.key, storage) }
    var manifests = try (userViews + [encryption]).map { view in
      (view: view, manifest: try nextManifest(view, length: view.length, indexers))
    }
    var next = try nextManifest(system.view, length: system.length, indexers)
    if next.version > 1 {
      next.linked = [options.linksOldEncryption ? encryption.key : manifests[manifests.count - 1].manifest.key]
    }
    manifests.append((system.view, next))
    try flush(localEntries, next: next.key)
    try move(manifests, isHandover: usesHandovers && system.view.manifest.quorum > 0)
  }

  func move(_ manifests: [(view: View, manifest: Manifest)], isHandover: Bool = false) throws {
    for (view, manifest) in manifests {
      let former = isHandover && view !== encryption ? Checkout(key: view.key, length: view.signedLength) : nil
      let core = try storage.move(view.storage, to: manifest)
      try core.remember(name: view.name, of: key)
      view.move(to: core)
      try view.setFormer(former)
    }
  }
}

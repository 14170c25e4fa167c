import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore

/// Finds the indexers of the base to which the given oplogs belong. Oplogs do not list them, but there are three ways:
///
/// * A new base has one indexer, its bootstrap writer, whose first node has no references. As long as all writers name
///   the same system core, the indexers have not changed.
/// * The system view lists the indexers. Its log may be available under the key that the writers name.
/// * The operations of a registry add and remove indexers. If applying them again leads to the system core that the
///   writers name, the result is right; otherwise, the base is not a registry.
///
/// If none of these works, the indexers are unknown, and no position may be called final.
struct IndexerSearch {
  let logs: [any CausalLog]
  /// The system cores that the oplogs name.
  let systemKeys: SystemKeys
  let manifest: (Fixed32) -> Manifest?
  /// A stored log, not decrypted; nil when it is not available.
  let log: (Fixed32) throws -> (any ReadableLog)?
  /// The encryption of the base, with which `logs` were decrypted; nil for an unencrypted base.
  let encryption: BaseEncryption?

  func find() throws -> [IndexerEpoch]? {
    guard let bootstrap = try bootstrap, let newest = systemKeys.newest else { return nil }
    if systemKeys.all.count == 1 { return [IndexerEpoch(indexers: [bootstrap])] }
    if let system = try log(newest).map({ DecryptedLog($0, manifest(newest).flatMap { encryption?.system($0) }) }),
      let epochs = try? IndexerEpoch.list(system: system, bootstrap: bootstrap)
    {
      return epochs
    }
    return try replay(bootstrap, newest)
  }

  /// The writer whose first node has no references: its log has the key of the base. Nil unless there is exactly one.
  var bootstrap: Fixed32? {
    get throws {
      let first = logs.filter { log in
        guard log.length > 0, let message = try? OplogMessage(decoding: log.block(at: 0)) else { return false }
        return message.heads.isEmpty
      }
      return first.count == 1 ? first[0].key : nil
    }
  }

  /// Applies the nodes as those of a registry, until all changes of members are final.
  private func replay(_ bootstrap: Fixed32, _ newest: Fixed32) throws -> [IndexerEpoch]? {
    let count = operationCount()
    guard count > 0 else { return nil }
    let application = MemberOperations()
    do {
      var replayed = try ReplayedBase(
        logs, manifest: manifest, encryption: encryption, bootstrap: bootstrap, application)
      try replayed.run { base in
        guard base.systemKey == newest, application.applied.count == count, base.info.pendingIndexers.isEmpty else {
          return false
        }
        return try base.info.indexers.map(\.key) == base.status().indexers
      }
      guard replayed.systemKeys.contains(newest) else { return nil }
      return try replayed.base.indexerEpochs()
    } catch {
      // For example, the manifest of a writer is missing.
      return nil
    }
  }

  /// The number of nodes that change the members of a registry.
  private func operationCount() -> Int {
    logs.reduce(0) { count, log in
      count
        + (0..<log.length).count { seq in
          guard let message = try? OplogMessage(decoding: try log.block(at: seq)) else { return false }
          return message.value.map(MemberOperations.contains) ?? false
        }
    }
  }
}

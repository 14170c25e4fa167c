import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore

/// Finds the indexers of the base to which the given oplogs belong. Oplogs do not list them, but there are four ways:
///
/// * A new base has one indexer, its bootstrap writer, whose first node has no references. As long as all writers name
///   the same system core, the indexers have not changed.
/// * The system view lists the indexers. Its log may be available under the key that the writers name.
/// * The operations of a registry add and remove indexers. If applying them again leads to the system core that the
///   writers name, the result is right; otherwise, the base is not a registry.
/// * A base that begins with a schema is a database, which has the same operations on members.
///
/// If none of these works, the indexers are unknown, and no position may be called final.
struct IndexerSearch {
  /// The oplogs are its inputs. It also has the other logs of their store, archives or pipe.
  let logs: OpenLogs
  /// The system cores that the oplogs name.
  let systemKeys: SystemKeys

  func find() throws -> KnownIndexers {
    guard let bootstrap = try bootstrap, let newest = systemKeys.newest else { return .unknown(missing: []) }
    if systemKeys.all.count == 1 { return .known([IndexerEpoch(indexers: [bootstrap])]) }
    // The copy may lack blocks.
    if let epochs = try (try? logs.system(newest, of: bootstrap)?.epochs()) ?? replay(bootstrap, newest) {
      return .known(epochs)
    }
    if OperationNames.beginsWithSchema(logs.inputs) {
      let members = try MemberBase(bootstrap: bootstrap)
      try members.advance(logs)
      return .known(try members.base.indexerEpochs())
    }
    let encryptionCore = logs.encryption == nil ? nil : logs.manifest(newest)?.linked?.first
    return .unknown(missing: [newest] + [encryptionCore].compactMap(\.self))
  }

  /// The writer whose first node has no references: its log has the key of the base. Nil unless there is exactly one.
  var bootstrap: Fixed32? {
    get throws {
      let first = logs.inputs.filter { log in
        guard log.length > 0, let message = try? OplogMessage(decoding: log.block(at: 0)) else { return false }
        return message.heads.isEmpty
      }
      return first.count == 1 ? first[0].key : nil
    }
  }

  /// Applies the nodes as those of a registry, until all changes of members are final.
  private func replay(_ bootstrap: Fixed32, _ newest: Fixed32) throws -> [IndexerEpoch]? {
    let count = operationCount()
    // The operations of another database may need programs.
    guard count > 0, !OperationNames.beginsWithSchema(logs.inputs) else { return nil }
    let application = MemberOperations()
    do {
      var replayed = try ReplayedBase(logs, bootstrap: bootstrap, application)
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
    logs.inputs.reduce(0) { count, log in
      count
        + (0..<log.length).count { seq in
          guard let message = try? OplogMessage(decoding: try log.block(at: seq)) else { return false }
          return message.value.map(MemberOperations.contains) ?? false
        }
    }
  }
}

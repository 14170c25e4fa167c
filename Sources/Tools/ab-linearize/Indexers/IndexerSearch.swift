import Autobase
import AutobaseClassic
import ByteCoding
import Corestore
import Hypercore
import Registry

/// Finds the indexers of the base to which the given oplogs belong. Oplogs do not list them, but there are four ways:
///
/// * A new base has one indexer, its bootstrap writer, whose first node has no references. As long as all writers name
///   the same system core, the indexers have not changed.
/// * The system view lists the indexers. Its log may be available under the key that the writers name.
/// * The operations of a registry add and remove indexers. If applying them again leads to the system core that the
///   writers name, the result is right; otherwise, the base is not a registry.
/// * Logs with a schema, or after a signed state, are those of a database, which has the same operations on members.
///
/// If none of these works, the indexers are unknown, and no position may be called final.
struct IndexerSearch {
  /// The oplogs are its inputs. It also has the other logs of their store, archives or pipe.
  let logs: OpenLogs
  /// The system cores that the oplogs name.
  let systemKeys: SystemKeys

  func find() throws -> KnownIndexers {
    if let start = logs.start {
      let members = try MemberBase(start)
      members.isForeign = try logs.verdict() == .foreign
      let found = try epochs(members)
      return members.hasOtherRule ? .unknown(missing: []) : found
    }
    guard let bootstrap = try bootstrap else { return .unknown(missing: []) }
    if systemKeys.all.count == 1 { return .known([IndexerEpoch(indexers: [bootstrap])]) }
    // The copy may lack blocks.
    if let epochs = newestCopy(of: bootstrap).flatMap({ try? logs.system($0, of: bootstrap)?.epochs() }) {
      return .known(epochs)
    }
    if let epochs = epochsAfterGap(bootstrap) { return .known(epochs) }
    if OperationNames.beginsWithSchema(logs.inputs) || count(where: isOnlyOfDatabases) > 0 {
      return try epochs(MemberBase(bootstrap: bootstrap))
    }
    let newest = systemKeys.newest
    if !newest.isEmpty, let epochs = try replay(bootstrap, newest) { return .known(epochs) }
    let linked = logs.encryption == nil ? [] : newest.compactMap { logs.manifest($0)?.linked?.first }
    let missing = newest.sorted() + Set(linked).sorted()
    return try hasGap(in: newest, of: bootstrap) ? .hidden(by: missing) : .unknown(missing: missing)
  }

  /// The sets of indexers by a copy of the system core that has a gap, if the indexers have changed only after that gap.
  private func epochsAfterGap(_ bootstrap: Fixed32) -> [IndexerEpoch]? {
    // A copy that cannot be read leaves the other ways.
    let epochs = newestCopy(of: bootstrap).flatMap { try? logs.system($0, of: bootstrap)?.epochsAfterGap() }
    guard let epochs, epochs.count == systemKeys.all.count, epochs[0].indexers == [bootstrap] else { return nil }
    return epochs
  }

  /// Whether one of these system cores is among the logs, but lacks blocks.
  private func hasGap(in cores: Set<Fixed32>, of bootstrap: Fixed32) throws -> Bool {
    try cores.contains { key in
      do {
        _ = try logs.system(key, of: bootstrap)?.epochs()
        return false
      } catch LogError.blockNotAvailable {
        return true
      } catch  where !(error is StoreError) {
        return false
      }
    }
  }

  /// The latest of the system cores that may be the newest; nil unless the logs have them all.
  func newestCopy(of bootstrap: Fixed32) -> Fixed32? {
    var found: [(key: Fixed32, rank: (UInt64, UInt64, UInt64))] = []
    for key in systemKeys.newest {
      guard let info = try? logs.system(key, of: bootstrap)?.info(), let log = try? logs.storedLog(key) else {
        return nil
      }
      // A new core begins with all blocks of the one before it, unless the indexers were replaced by force.
      found.append((key, (info.encryptionLength, log.length, logs.manifest(key)?.prologue?.length ?? 0)))
    }
    return found.max { $0.rank < $1.rank }?.key
  }

  private func epochs(_ members: MemberBase) throws -> KnownIndexers {
    try members.advance(logs)
    return .known(try members.base.indexerEpochs(from: members.initialLength))
  }

  /// Whether a value extends a registry, which may then need programs, or replaces its indexers, so that no core may be the newest.
  private func isOnlyOfDatabases(_ value: [UInt8]) -> Bool {
    switch try? Definition.registry.operation(value) {
    case .extend(_, let text): (try? Definition(text: text)) != nil
    case .replaceIndexers(_, let system, _): systemKeys.all.contains(system)
    default: false
    }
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
  private func replay(_ bootstrap: Fixed32, _ newest: Set<Fixed32>) throws -> [IndexerEpoch]? {
    let count = count(where: MemberOperations.contains)
    guard count > 0 else { return nil }
    let application = MemberOperations()
    do {
      var replayed = try ReplayedBase(logs, bootstrap: bootstrap, application)
      try replayed.run { base in
        guard newest.contains(base.systemKey), application.applied.count == count, base.info.pendingIndexers.isEmpty
        else {
          return false
        }
        return try base.info.indexers.map(\.key) == base.status().indexers
      }
      guard replayed.systemKeys.isSuperset(of: newest) else { return nil }
      return try replayed.base.indexerEpochs()
    } catch {
      // For example, the manifest of a writer is missing.
      return nil
    }
  }

  private func count(where isCounted: ([UInt8]) -> Bool) -> Int {
    logs.inputs.reduce(0) { count, log in
      count + log.storedMessages().count { $0.message.value.map(isCounted) ?? false }
    }
  }
}

package import AutobaseOrder
package import ByteCoding
import Hyperbee
package import Hypercore

/// The system core of a base that no ``Autobase`` keeps here, read from a copy of its log.
package struct CopiedSystem {
  let baseKey: Fixed32
  let log: DecryptedLog

  /// Opens the system core with this key; nil if there is no copy.
  ///
  /// - Parameters:
  ///   - encryptionKey: nil if the base is not encrypted.
  ///   - manifest: the manifest of a log. Without one, version 1 is assumed.
  ///   - copy: a log as it is stored; nil if there is none.
  package init?(
    _ key: Fixed32, baseKey: Fixed32, encryptionKey: Fixed32?, manifest: (Fixed32) -> Manifest?,
    copy: (Fixed32) throws -> (any ReadableLog)?
  ) throws {
    guard let stored = try copy(key), stored.length > 0 else { return nil }
    let manifest = manifest(key) ?? Manifest(quorum: 0, signers: [])
    let keys = BlockKeys(baseKey: baseKey, encryptionKey: encryptionKey)
    // Each forced replacement of the indexers changes the key of later blocks.
    if let linked = try manifest.linked?.first.flatMap(copy) {
      try keys.update(length: linked.length) { try linked.block(at: $0) }
    }
    self.baseKey = baseKey
    log = DecryptedLog(stored, keys.view(SystemView.name, manifest))
  }

  /// The sets of indexers that the base has had; nil if the log does not tell.
  package func epochs() throws -> [IndexerEpoch]? { try IndexerEpoch.list(system: log, bootstrap: baseKey) }

  /// The sets of indexers since the last gap of the copy; nil if the log does not tell.
  package func epochsAfterGap() throws -> [IndexerEpoch]? {
    guard let info = try info() else { return nil }
    func list(from start: UInt64) throws -> [IndexerEpoch] {
      try IndexerEpoch.list(Hyperbee(log), length: length, info, from: start, bootstrap: baseKey)
    }
    do {
      return try list(from: 0)
    } catch LogError.blockNotAvailable(let index, _) {
      // The info of a state is in the last block before its length.
      return try list(from: index + 2)
    }
  }

  package var length: UInt64 { log.length }

  /// The info of the newest state; nil if the log ends within a state.
  package func info() throws -> SystemInfo? { try length > 1 ? SystemView.info(at: length, Hyperbee(log)) : nil }

  /// The record of a writer in a state; nil if the copy lacks a block for it. Before a writer is added, it has an empty record.
  package func member(_ key: Fixed32, at length: UInt64) throws -> Member? {
    do {
      return try SystemView.member(key, at: length, Hyperbee(log))
        ?? Member(isIndexer: false, isRemoved: true, length: 0)
    } catch LogError.blockNotAvailable {
      return nil
    }
  }

  /// The newest state, with the records of all current and former writers; nil if the log ends within one.
  ///
  /// - Parameter writers: if the copy lacks a part of the list, the result has only these writers, the indexers and the heads.
  package func state(knowing writers: [Fixed32] = []) throws -> (info: SystemInfo, members: [Fixed32: Member])? {
    let bee = Hyperbee(log)
    guard let info = try info() else { return nil }
    do {
      return (info, Dictionary(try SystemView.members(in: bee).map { ($0.key, $0.member) }) { $1 })
    } catch LogError.blockNotAvailable {
      var members: [Fixed32: Member] = [:]
      for key in writers + Self.writers(in: info) {
        do { members[key] = try SystemView.member(key, at: length, bee) } catch LogError.blockNotAvailable { continue }
      }
      return (info, members)
    }
  }

  /// All current and former writers. If the copy lacks a part of their list, only the indexers and the heads.
  package func members() throws -> [Fixed32] {
    do {
      return try SystemView.members(in: Hyperbee(log)).map(\.key)
    } catch LogError.blockNotAvailable {
      return try info().map(Self.writers) ?? []
    }
  }

  private static func writers(in info: SystemInfo) -> [Fixed32] {
    (info.indexers + info.heads).map(\.key) + info.pendingIndexers
  }
}

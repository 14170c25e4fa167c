package import AutobaseOrder
package import ByteCoding
import Hyperbee
package import Hypercore

/// The system core of a base that no ``Autobase`` keeps here, read from a copy of its log.
package struct CopiedSystem {
  private let baseKey: Fixed32
  private let log: DecryptedLog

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

  /// The newest state, with the records of all current and former writers; nil if the log ends within one.
  package func state() throws -> (info: SystemInfo, members: [Fixed32: Member])? {
    let bee = Hyperbee(log)
    guard let info = try SystemView.info(at: log.length, bee) else { return nil }
    return (info, Dictionary(try SystemView.members(in: bee).map { ($0.key, $0.member) }) { $1 })
  }

  /// All current and former writers.
  package func members() throws -> [Fixed32] { try SystemView.members(in: Hyperbee(log)).map(\.key) }
}

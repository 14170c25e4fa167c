public import Corestore
internal import Hypercore

/// The condition of a backup's database. It is checked when the backup is made, and again before a store is restored
/// from it.
public struct StoreInspection {
  /// The database. It is open for reading only during the inspection.
  public let store: Corestore
  /// Parts of the schema that were wrong and have been corrected.
  public let schema: [SchemaDifference]
  /// The logs and drafts with errors.
  public let damage: [LogAudit]

  /// Decides whether to continue; throws if not.
  public typealias Verdict = (StoreInspection) throws -> Void

  @Sendable public static func strict(_ inspection: StoreInspection) throws {
    guard let log = inspection.damage.first else { return }
    let text = log.damage.first?.text ?? "it is damaged"
    throw BackupError.unsound(detail: "the log \(log.key): \(text)")
  }

  /// Compares the schema of a database and hashes all its blocks. No other process may use the database.
  ///
  /// - Parameter directory: the folder of the database.
  static func audit(_ directory: String) throws -> [LogAudit] {
    let store = try Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true))
    return try store.cores().flatMap { try store.audit($0, isQuiet: true) }.filter { !$0.isSound }
  }
}

extension Corestore {
  func headsOfLogs() throws -> [BackupManifest.Log] {
    try read {
      try cores().compactMap { record in
        try context.storage.area(record.area).map {
          BackupManifest.Log(
            key: record.key, length: $0.head.length, fork: $0.head.fork, treeHash: $0.head.rootHash)
        }
      }
    }
  }
}

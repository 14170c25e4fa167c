import Autobase
import Basics
import ByteCoding
import Corestore
import Hypercore
import NodeAdmin
import Registry
import RegistryNode
import Remedies

/// What a store lacks of its registry. A backup of it is sound all the same, and only a disaster would show the difference.
package struct Completeness {
  /// After a fast-forward, blocks of the view can be missing.
  private(set) var hasRecords = true
  /// Whether the node is a member, whose secrets can keep the key of the registry.
  private(set) var isMember = false
  private(set) var signedLength: UInt64 = 0
  /// The versions of which files are missing.
  private var gaps: [(name: String, version: ModelVersion?)] = []
  private var versionCount = 0

  /// Nil without a registry.
  init?(_ store: Corestore) throws {
    guard try RegistryNode.baseKey(in: store) != nil else { return nil }
    do {
      let node = try RegistryNode(store)
      let view = try node.base.view(RegistryView.name)
      signedLength = view.signedLength
      hasRecords =
        try node.base.info.members > 0 && !node.isMistakenForFounder
        && (view.signedLength == 0 || store.get(key: view.key).wholeLength >= view.signedLength)
      isMember = try Refounding.keepsKey(node)
      let notes = VersionTable(node.records.bee)
      var last: String?
      while let name = try notes.name(after: last) {
        last = name
        for (id, standing) in try notes.standings(of: name) where standing.isFinished && !TrashItem.isPlace(name) {
          versionCount += 1
          let version = try? notes.version(name, id)
          if try version?.isStored(in: store) != true { gaps.append(("\(name)@\(id)", version)) }
        }
      }
    } catch  where error is LogError || error is RegistryNodeError { hasRecords = false }
  }

  package var isComplete: Bool { hasRecords && gaps.isEmpty }
  var lackingVersions: [ModelVersion] { gaps.compactMap(\.version) }
  package var lacking: [String] { gaps.map(\.name) }

  /// Those of the lacking versions that another store has, or that need one of some files of its folder.
  func lacking(storedIn other: Corestore, orAmong files: Set<String>) throws -> [String] {
    try gaps.filter { _, version in
      try version?.files.contains { files.contains(FileFolder.name + "/" + Hex.encode($0.hash.bytes)) } == true
        || version?.isStored(in: other) == true
    }.map(\.name)
  }

  static func examples(_ versions: [String]) -> String {
    versions.prefix(3).map { $0.dropLast(28) }.joined(separator: ", ") + (versions.count > 3 ? " and others" : "")
  }

  /// What `restore --new-cluster` makes of a backup, in a word for programs; nil for nothing.
  package func newCluster(hasSecrets: Bool) -> String? {
    hasRecords ? hasSecrets && isMember ? "same-key" : "new-key" : nil
  }

  package func warnOfFiles(in subject: String, _ reporter: any BackupReporter) {
    guard !lacking.isEmpty else { return }
    let examples = Self.examples(lacking)
    reporter.warning(
      "\(subject) is missing files for \(lacking.count) of \(counted(versionCount, "model version")): \(examples)")
  }

  func warnOfBackup(_ reporter: any BackupReporter) {
    warnOfFiles(in: "the backup", reporter)
    if !lacking.isEmpty {
      reporter.hint(
        "for a complete backup, use a node that keeps all files: start it with --drives "
          + "and without --keep, and wait until it has downloaded the files")
    }
    guard !hasRecords else { return }
    reporter.warning("the backup is missing records, so a node that is restored from it must download them from a peer")
    reporter.hint("wait until \(here: "registry-admin status --wait-synced") returns, and then back up again")
  }
}

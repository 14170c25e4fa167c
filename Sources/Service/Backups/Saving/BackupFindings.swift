import Autobase
import Basics
import ByteCoding
import Corestore
import Hypercore
import HypercoreArchive
package import NodeAdmin
import Registry
import RegistryNode

/// What a backup lacks, whether it is a file or a snapshot.
package struct BackupFindings {
  /// Why the store may lack signed changes.
  package let staleness: FreshRead.Obstacle?
  /// Nil without a database, and if a damaged copy cannot tell.
  package let completeness: Completeness?
  /// The programs that the database needs.
  package let programs: [String]
  /// Those of them whose files are not the pinned ones.
  private let alteredPrograms: [String]
  /// The entries without versions whose files are not all there.
  let lackingDrives: [String]
  private let outside: [Corestore.OutsideFile]
  private let isIllegible: Bool

  /// A damaged copy may not tell all this. Its backup is needed all the more, and the audit reports the damage.
  init(of copy: Corestore, from backup: Backup, staleness: FreshRead.Obstacle?) {
    let store = backup.store
    let found = Result { try Completeness(copy) }
    (self.staleness, completeness) = (staleness, try? found.get())
    if case .failure = found { isIllegible = true } else { isIllegible = false }
    let definition = completeness == nil ? nil : try? RegistryNode(copy).records.definition()
    programs = Set(definition?.programs.map(\.fileName) ?? []).sorted()
    alteredPrograms = definition?.programs.filter { backup.programs?.hasAltered($0) == true }.map(\.fileName) ?? []
    lackingDrives = ((try? Completeness.lackingDrives(in: copy)) ?? []).map(\.name)
    outside = ((try? store.cores()) ?? []).flatMap { record in
      ((try? store.outsideFiles(of: record.key)) ?? []).filter {
        (try? $0.blocks.allSatisfy(copy.get(key: record.key).has)) != true
      }
    }
  }

  func missingPrograms(in manifest: BackupManifest) -> [String] {
    programs.filter { !manifest.programs.contains($0) || alteredPrograms.contains($0) }
  }

  /// What makes the backup incomplete, in words.
  func lack(of manifest: BackupManifest) -> String? {
    if isIllegible || completeness?.hasRecords == false { return "records" }
    if let versions = completeness?.lacking, !versions.isEmpty { return "files of \(Completeness.examples(versions))" }
    return missingPrograms(in: manifest).first.map { "the program \($0)" }
  }

  /// The same for entries without versions. A snapshot that lacks only these can still be restored.
  var lackOfDrives: String? { lackingDrives.first.map { "files of \($0)" } }

  /// Warns of what even a complete backup can lack.
  ///
  /// - Parameter subject: `backup` or `snapshot`.
  func warn(of subject: String, _ reporter: any BackupReporter) {
    if let staleness { reporter.warning("the \(subject) may be stale: \(staleness.rawValue)") }
    if let first = lackingDrives.first {
      reporter.warning(
        "the \(subject) is missing files of \(counted(lackingDrives.count, "unversioned drive")), such as \(first)")
    }
    guard let first = outside.first else { return }
    let size = sizeText(outside.reduce(0) { $0 + $1.byteCount })
    let count = outside.count == 1 ? "a file" : "\(outside.count) files"
    reporter.warning(
      "\(size) of drive data is not in the backup, because it is kept in "
        + "\(count) outside the store, such as \(first.path)")
    reporter.hint(
      "back up these files separately; after a restore, `hc-drive get --in-place` lets the store use them again")
  }
}

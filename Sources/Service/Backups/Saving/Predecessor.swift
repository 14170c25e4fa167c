import ByteCoding
import Corestore
import Glibc
import HypercoreArchive

/// The backup that a new one is about to replace. It may be the last copy of what the node no longer has.
struct Predecessor {
  let path: String
  let place: WorkPlace
  /// The one that is being backed up.
  let store: Corestore

  /// Refuses a backup that lacks something which this one has, unless the registry has deleted that.
  func requireNoLoss(by new: Backup.File) throws {
    guard access(path, F_OK) == 0 else { return }
    do {
      guard
        let loss = try loss(by: new.manifest, new.findings.completeness, new.findings.missingPrograms(in: new.manifest))
      else { return }
      throw BackupFailure(
        .refused, "the old backup \(path) was not replaced, because the new backup lacks \(loss)",
        hints: [
          "write the backup to another file, or back up a node that has all the data",
          "pass --force to replace the old backup anyway",
        ])
    } catch let error as BackupError {
      switch error {
      // Nothing can be restored from it.
      case .damaged, .truncated, .unsound, .notABackup: return
      case .newer, .system: throw error
      }
    } catch StoreError.corrupt {}
  }

  private func loss(by new: BackupManifest, _ completeness: Completeness?, _ missing: [String]) throws -> String? {
    let reader = try BackupReader(path: path)
    let old = reader.manifest
    guard old.base != nil else { return nil }
    guard old.base == new.base else { return "the database that the old backup contains" }
    if let name = missing.first(where: old.programs.contains) {
      return "the program \(name)"
    }
    if old.hasSecrets, !new.hasSecrets { return "the secrets, which --with-secrets includes" }
    let lengths = Dictionary(new.logs.map { ($0.key, $0.length) }, uniquingKeysWith: max)
    let drives = (try? store.read { try Completeness.lackingDrives(among: old.logs.map(\.key), in: store) }) ?? []
    // Most nights, the old one need not be unpacked.
    guard
      completeness?.isComplete != true || !drives.isEmpty
        || old.logs.contains(where: { lengths[$0.key] ?? 0 < $0.length })
    else { return nil }
    return try reader.preview(in: place.folder(for: old.databaseSize)) { saved in
      if let before = try Completeness(saved), before.hasRecords,
        completeness?.hasRecords != true || completeness?.signedLength ?? 0 < before.signedLength
      {
        return "some of the old backup's records"
      }
      let files = Set(old.contents.map(\.name)).subtracting(new.contents.map(\.name))
      let lost = try completeness?.lacking(storedIn: saved, orAmong: files) ?? []
      guard lost.isEmpty else { return "the files of \(Completeness.examples(lost))" }
      return drives.first { Completeness.isWhole($0.key, in: saved) }.map { "the files of \($0.name)" }
    }
  }
}

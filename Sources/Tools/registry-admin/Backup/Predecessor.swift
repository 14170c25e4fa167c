import ByteCoding
import Corestore
import Glibc
import HypercoreArchive
import ToolKit

/// The backup that a new one is about to replace. It may be the last copy of what the node no longer has.
struct Predecessor {
  let path: String
  let temporaryFolder: String

  /// Refuses a backup that lacks something which this one has, unless the registry has deleted that.
  ///
  /// - Parameter programs: those that the database needs.
  func requireNoLoss(by new: BackupManifest, _ completeness: Completeness?, programs: [String]) throws {
    guard access(path, F_OK) == 0 else { return }
    do {
      guard let loss = try loss(by: new, completeness, programs) else { return }
      throw ToolError(
        .refused, "\(path) is not replaced: the new backup lacks \(loss)",
        hints: ["name another file, or back up a node that has everything", "--force replaces it anyway"])
    } catch let error as BackupError {
      switch error {
      // Nothing can be restored from it.
      case .damaged, .truncated, .unsound, .notABackup: return
      case .newer, .system: throw error
      }
    } catch StoreError.corrupt {}
  }

  private func loss(by new: BackupManifest, _ completeness: Completeness?, _ programs: [String]) throws -> String? {
    let source = try ArchiveSource(path)
    let reader = try BackupReader { try source.read(into: $0) }
    let old = reader.manifest
    guard old.base != nil else { return nil }
    guard old.base == new.base else { return "its registry, which is not in this store" }
    if let name = programs.first(where: { old.programs.contains($0) && !new.programs.contains($0) }) {
      return "its program \(name)"
    }
    func viewLength(_ manifest: BackupManifest) -> UInt64 {
      manifest.logs.first { $0.key == completeness?.viewKey }?.length ?? 0
    }
    guard completeness?.isComplete != true || viewLength(new) < viewLength(old) else { return nil }
    return try reader.preview(in: temporaryFolder) { store in
      if completeness?.hasRecords != true || viewLength(new) < viewLength(old),
        try Completeness(store)?.hasRecords == true
      {
        return "some of its records"
      }
      let lost = try completeness?.lacking(storedIn: store) ?? []
      return lost.isEmpty ? nil : "its files of \(Completeness.examples(lost))"
    }
  }
}

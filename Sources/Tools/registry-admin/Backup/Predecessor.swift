import ByteCoding
import Corestore
import Glibc
import Hypercore
import HypercoreArchive
import Hyperdrive
import Registry
import RegistryNode
import ToolKit

/// The backup that a new one is about to replace. It may be the last copy of what the node no longer has.
struct Predecessor {
  let path: String
  let temporaryFolder: String
  /// The one that is being backed up.
  let store: Corestore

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
    if old.hasSecrets, !new.hasSecrets {
      Messages.warning("\(path) had secrets, and the new backup has none; --with-secrets adds them")
    }
    let lengths = Dictionary(new.logs.map { ($0.key, $0.length) }, uniquingKeysWith: max)
    let drives = (try? store.read { try Self.lackingDrives(among: old.logs.map(\.key), in: store) }) ?? []
    // Most nights, the old one need not be unpacked.
    guard
      completeness?.isComplete != true || !drives.isEmpty
        || old.logs.contains(where: { lengths[$0.key] ?? 0 < $0.length })
    else { return nil }
    return try reader.preview(in: temporaryFolder) { saved in
      if let before = try Completeness(saved), before.hasRecords,
        completeness?.hasRecords != true || completeness?.signedLength ?? 0 < before.signedLength
      {
        return "some of its records"
      }
      let files = Set(old.contents.map(\.name)).subtracting(new.contents.map(\.name))
      let lost = try completeness?.lacking(storedIn: saved, orAmong: files) ?? []
      guard lost.isEmpty else { return "its files of \(Completeness.examples(lost))" }
      return drives.first { Self.isWhole($0.key, in: saved) }.map { "its files of \($0.name)" }
    }
  }

  /// The entries without versions that name one of these logs, and whose files are not all in the store.
  static func lackingDrives(among logs: [Fixed32], in store: Corestore) throws -> [(name: String, key: Fixed32)] {
    let node = try RegistryNode(store)
    guard try node.records.definition().isRegistry else { return [] }
    return try logs.compactMap { key in
      guard let name = try node.view.get(driveKey: key)?.name, try !VersionTable(node.records.bee).has(name),
        !Self.isWhole(key, in: store)
      else { return nil }
      return (name, key)
    }
  }

  private static func isWhole(_ key: Fixed32, in store: Corestore) -> Bool {
    guard (try? store.has(key: key)) == true, let drive = try? Drive(key: key, in: store), drive.log.length > 0 else {
      return false
    }
    return (try? drive.files().collect().allSatisfy { try $0.content?.isStored() != false }) == true
  }
}

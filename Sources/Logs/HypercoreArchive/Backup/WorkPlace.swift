internal import ByteCoding
internal import Corestore
internal import Glibc

/// Where a backup keeps its temporary copies of a database. SQLite needs locks and writes in place, which a share or a
/// mounted bucket may lack, so the backup's own folder comes last.
package struct WorkPlace {
  private let folders: [String]

  /// Removes the copies that killed processes have left.
  ///
  /// - Parameters:
  ///   - store: the folder of the store; nil for a command without one.
  ///   - target: the folder of the backup, if it may be written.
  package init(store: String?, target: String? = nil) {
    let chosen = getenv("TMPDIR").map { String(cString: $0) }
    folders = [chosen, store, "/var/tmp", "/tmp", "/dev/shm", target].compactMap(\.self)
      .filter { !$0.isEmpty && access($0 + "/.", W_OK | X_OK) == 0 }
    folders.forEach(Folder.removeAbandonedBackups)
  }

  /// The first folder that has room for so many bytes beside what a node needs, or else the one with the most.
  package func folder(for byteCount: UInt64) -> String {
    folders.first { Room.spare($0) ?? .max > byteCount }
      ?? folders.max { Room.free($0) ?? 0 < Room.free($1) ?? 0 } ?? "/tmp"
  }

  /// The first folder with more room than one that has turned out too small.
  package func folder(after full: String) -> String? {
    folders.first { Room.spare($0) ?? 0 > Room.free(full) ?? .max }
  }

  /// Whether a path is a temporary copy in a folder, or in one.
  package static func isCopy(_ path: String, in folder: String) -> Bool {
    path.isExactly(folder) || path.hasPrefix(folder + "/" + Folder.backupPrefix)
  }
}

import ByteCoding
package import Corestore
import Glibc
import JSON
import RegistryNode
import SystemPackage

/// The file `backup-folders` of a store: the folders that have had its snapshots. An empty mount point looks like a new
/// folder, so only the store can remember that.
struct BackupFolders {
  struct Entry {
    /// Where the folder's disk was mounted.
    var mountPoint: String
    /// Up to which name the folder was read back.
    var scrubEnd = ""
    /// What `status` reports until the next snapshot to this folder.
    var notice: String?
  }

  private let path: String
  private var entries: JSONObject

  init(of directory: String) {
    path = directory + "/backup-folders"
    let file = try? FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .nonBlocking, .noFollow])
    let bytes = file.flatMap { file in try? file.closeAfter { try file.bytes(1 << 20) } }
    entries = bytes.flatMap { try? JSON(parsing: $0).object } ?? JSONObject([])
  }

  subscript(folder: String) -> Entry? {
    entries[Folder.absolute(folder)].map {
      Entry(
        mountPoint: $0["mountPoint"]?.string ?? "/", scrubEnd: $0["scrubEnd"]?.string ?? "",
        notice: $0["notice"]?.string)
    }
  }

  mutating func save(_ entry: Entry, of folder: String) {
    entries[Folder.absolute(folder)] = [
      "mountPoint": .string(entry.mountPoint), "scrubEnd": .string(entry.scrubEnd),
      "notice": entry.notice.map { .string($0) } ?? .null,
    ]
    replaceStateFile(path, with: JSON.object(entries).utf8())
    BackupNotice.leave(entries.lazy.compactMap { $0.value["notice"]?.string }.first, in: Folder.parent(of: path))
  }

  func forget() { unlink(path) }

  static func mountPoint(of folder: String) -> String {
    func device(_ path: String) -> dev_t? {
      var status = stat()
      return stat(path, &status) == 0 ? status.st_dev : nil
    }
    var point = Folder.resolved(folder) ?? "/"
    while point != "/", device(Folder.parent(of: point)) == device(point) { point = Folder.parent(of: point) }
    return point
  }
}

extension Backup {
  /// Says for the whole cluster that no more snapshots are expected.
  package static func discontinue(_ store: Corestore, directory: String) throws {
    if let base = try RegistryNode.baseKey(in: store) { try LastBackup.discontinue(of: base, in: directory) }
    BackupFolders(of: directory).forget()
  }
}

import ByteCoding
package import Corestore
import Glibc
import HypercoreArchive
import JSON
import RegistryNode
import SystemPackage

/// The file `backup-folders` of a store: the folders that have had its backups. An empty mount point looks like a new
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

  /// Refuses a repository that has had snapshots, and now is missing, empty, or on the disk that holds its mount point.
  func requireRepository(_ path: String) throws(BackupFailure) {
    guard let entry = self[path] else { return }
    try Self.requireDisk(entry, of: path)
    let repository = try? Repository(path, .list) {}
    guard (try? repository?.snapshots().isEmpty) != false else { return }
    throw Self.refusal("\(path) held snapshots earlier, but has none now; its disk may not be mounted")
  }

  /// Refuses a file in a folder whose disk is no longer mounted.
  func requireDisk(ofFile path: String) throws(BackupFailure) {
    if let entry = self[Self.files(beside: path)] { try Self.requireDisk(entry, of: path) }
  }

  mutating func noteDisk(ofFile path: String) {
    let (key, point) = (Self.files(beside: path), Self.mountPoint(of: Folder.parent(of: path)))
    if point != self[key]?.mountPoint ?? "/" { save(Entry(mountPoint: point), of: key) }
  }

  /// The files of a folder share an entry, since their names often have the date.
  private static func files(beside path: String) -> String { Folder.parent(of: path) + "/*" }

  private static func requireDisk(_ entry: Entry, of path: String) throws(BackupFailure) {
    let point = mountPoint(of: path)
    guard entry.mountPoint != point, entry.mountPoint.hasPrefix(point == "/" ? point : point + "/") else { return }
    throw refusal("no disk is mounted at \(entry.mountPoint) any more, so \(path) would be on the disk below it")
  }

  private static func refusal(_ text: String) -> BackupFailure {
    BackupFailure(
      .localIO, "no backup was made: " + text,
      hint: "mount the missing disk; to begin anew in this place, run `registry-admin backup` once with --force")
  }

  func forget() { unlink(path) }

  static func mountPoint(of folder: String) -> String {
    func device(_ path: String) -> dev_t? {
      var status = stat()
      return stat(path, &status) == 0 ? status.st_dev : nil
    }
    var path = Folder.absolute(folder)
    while Folder.resolved(path) == nil, path != "/" { path = Folder.parent(of: path) }
    var point = Folder.resolved(path) ?? "/"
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

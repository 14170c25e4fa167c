import ByteCoding
package import Corestore
import Glibc
import HypercoreArchive
import JSON
import RegistryNode
import Remedies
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

  /// Refuses a path below a mount point that has had backups, and has no disk now.
  func requireDisk(of path: String) throws(BackupFailure) {
    let (place, point) = (Self.existingPlace(of: path) + "/", Self.mountPoint(of: path))
    for case let earlier? in entries.map({ $0.value["mountPoint"]?.string }) where earlier.count > point.count {
      guard [place, Folder.absolute(path) + "/"].contains(where: { $0.hasPrefix(earlier + "/") }) else { continue }
      throw Self.refusal("no disk is mounted at \(earlier) any more, so \(path) would be on the disk below it")
    }
  }

  /// Refuses a repository that has had snapshots, and now is missing or empty.
  func requireRepository(_ path: String) throws(BackupFailure) {
    try requireDisk(of: path)
    guard self[path] != nil, (try? Repository(path, .list) {}.snapshots().isEmpty) != false else { return }
    throw Self.refusal("\(path) held snapshots earlier, but has none now; its disk may not be mounted")
  }

  /// Refuses a file whose folder has had backups, if another, empty folder stands in its place.
  func requireFolder(ofFile path: String) throws(BackupFailure) {
    try requireDisk(of: path)
    let folder = Folder.parent(of: path)
    guard let earlier = entries[Self.files(in: folder)]?["inode"]?.string, earlier != Self.inode(of: folder),
      Folder.names(in: folder)?.isEmpty == true
    else { return }
    throw Self.refusal("\(folder) held backups earlier, but is another, empty folder now; its disk may not be mounted")
  }

  mutating func noteFolder(ofFile path: String) {
    let folder = Folder.parent(of: path)
    let entry: JSON = ["mountPoint": .string(Self.mountPoint(of: folder)), "inode": .string(Self.inode(of: folder))]
    guard entries[Self.files(in: folder)] != entry else { return }
    // A job may make a new folder for each backup.
    for name in entries.keys.filter({ $0.hasSuffix("/*") }).dropLast(100) { entries[name] = .none }
    entries[Self.files(in: folder)] = .some(entry)
    replaceStateFile(self.path, with: JSON.object(entries).utf8())
  }

  /// The files of a folder share an entry, since their names often have the date.
  private static func files(in folder: String) -> String { Folder.absolute(folder) + "/*" }

  private static func inode(of path: String) -> String {
    var status = stat()
    return stat(path, &status) == 0 ? "\(status.st_ino)" : ""
  }

  /// The path without links, or else that of its nearest folder that exists.
  private static func existingPlace(of path: String) -> String {
    var path = Folder.absolute(path)
    while Folder.resolved(path) == nil, path != "/" { path = Folder.parent(of: path) }
    return Folder.resolved(path) ?? "/"
  }

  private static func refusal(_ text: String) -> BackupFailure {
    BackupFailure(
      .localIO, "no backup was made: " + text,
      hint:
        "mount the missing disk; to begin anew in this place, first run \(here: "registry-admin backup --discontinue")")
  }

  func forget() { unlink(path) }

  static func mountPoint(of folder: String) -> String {
    func device(_ path: String) -> dev_t? {
      var status = stat()
      return stat(path, &status) == 0 ? status.st_dev : nil
    }
    var point = existingPlace(of: folder)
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

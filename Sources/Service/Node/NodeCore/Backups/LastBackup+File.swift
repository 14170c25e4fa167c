package import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto

/// The file `last-backup` of a store: `hash of the database's key and the record (32) ‖ record`. Commands and the node
/// both write it. It is not in the database, since it must not come back with a backup.
extension LastBackup {
  private static let name = "/last-backup"

  /// Records a complete snapshot of the store in `directory`. A failure is ignored, since the snapshot is good anyway.
  package static func noteSnapshot(begunAt time: UInt64, of base: Fixed32, in directory: String) {
    try? update(of: base, in: directory) { $0.noteSnapshot(begunAt: time) }
  }

  /// Records that the store in `directory` is a restored cluster, whose backups have ended with its old nodes.
  package static func noteRestore(of base: Fixed32, in directory: String) throws {
    try update(of: base, in: directory) { $0.noteRestore() }
  }

  /// Records that the cluster expects no more backups, and removes the ``BackupNotice``.
  package static func discontinue(of base: Fixed32, in directory: String) throws {
    try update(of: base, in: directory) { $0.discontinue(at: SystemClock.milliseconds()) }
    BackupNotice.leave(nil, in: directory)
  }

  /// An empty record if the file is missing, is damaged, or belongs to another database.
  package static func read(of base: Fixed32, in directory: String) -> LastBackup {
    guard let bytes = readStateFile(directory + name), case let body = Array(bytes.dropFirst(32)),
      bytes.starts(with: Blake2b.hash(base.bytes + body).bytes)
    else { return LastBackup() }
    return (try? LastBackup(decoding: body)) ?? LastBackup()
  }

  package static func update(of base: Fixed32, in directory: String, _ change: (inout LastBackup) -> Void) throws {
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    defer { if folder >= 0 { close(folder) } }
    // The lock keeps two writers from losing a change. The wait is short, since the node's event loop comes here.
    _ = (0..<50).first { _ in flock(folder, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK || usleep(1_000) != 0 }
    var record = read(of: base, in: directory)
    change(&record)
    let (path, body) = (directory + name, record.encoded())
    guard !replaceStateFile(path, with: Blake2b.hash(base.bytes + body).bytes + body) else { return }
    let (code, detail) = (errno, String(cString: strerror(errno)))
    throw switch code {
    case ENOSPC, EDQUOT: StoreError.diskFull(path: path)
    case EACCES, EPERM, EROFS: StoreError.readOnly(path: path, detail: detail)
    default: StoreError.system(path: path, operation: "write", detail: detail)
    }
  }
}

package import ByteCoding
package import Corestore
import Hypercore
import HypercoreCrypto
package import Hyperdrive
package import Registry
import RegistryNode

/// The store's drive for a model and a branch. While this object exists, nobody else publishes from the drive, and the
/// node deletes none of its contents: no signed version lists the newest ones yet.
package final class PublishedDrive {
  package let drive: Drive
  private let lock: LogLock?

  /// Take the ``StoreLock`` after this, and only to write: a publisher who waits for copies must not hold up others.
  package init(of name: String, branch: String, in store: Corestore, onWait: () -> Void) throws {
    drive = try store.write { try Self.drive(name + (branch == ModelOperation.main ? "" : "@" + branch), in: store) }
    let contents = try drive.contents()
    lock = try LogLock(waitingFor: contents.key, in: store.fileFolder().store, onWait: onWait)
    for log in [drive.log, contents] { store.noteWrites(to: log) }
  }

  /// After a restore, peers may have more of the drive, so a new one is made: its key comes from no name, and no earlier
  /// store can have used it.
  private static func drive(_ name: String, in store: Corestore) throws -> Drive {
    let folder = store.namespace("published").namespace(name)
    if try folder.has(name: "db"), case let drive = try Drive(in: folder), drive.isWritable, !drive.log.isFrozen,
      try !store.isInDoubt(about: drive.log)
    {
      return drive
    }
    let drive = try Drive(key: store.get(keyPair: .random()).key, in: store)
    try KeptDrives.dedicate(drive)
    for (name, log) in [("db", drive.log), ("blobs", try drive.contents())] {
      try store.endDoubt(about: log)
      try folder.setAlias(name, for: log)
    }
    return drive
  }
}

extension ModelVersion {
  /// Pins the present state of a drive.
  ///
  /// - Parameter hash: gives the SHA-256 of a file that has a content.
  package init(_ drive: Drive, hash: (DriveFile, Content) throws -> Fixed32) throws {
    let files = try drive.files().collect()
    let length = try files.flatMap { try $0.content?.blocks() ?? [] }.map(\.upperBound).max() ?? 0
    self.init(
      list: try Pin(drive.log, length: drive.version), contents: try Pin(drive.contents(), length: length),
      files: try files.map { file in try File(file, hash: file.content.map { try hash(file, $0) }) })
  }
}

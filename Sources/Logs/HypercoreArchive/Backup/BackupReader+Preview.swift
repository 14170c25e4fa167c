package import Corestore
internal import Glibc
internal import SystemPackage

extension BackupReader {
  private struct EndOfDatabase: Error {}

  /// Opens the store of the backup, in place of ``read(_:)``, to show which blocks it has. Only the database is unpacked:
  /// each large file is a hole of its size, so its blocks cannot be read.
  ///
  /// - Parameter prepare: gets the folder of the store before that is opened.
  package func preview<R>(
    in temporaryFolder: String, prepare: (String) throws -> Void = { _ in }, _ body: (Corestore) throws -> R
  ) throws -> R {
    let folder = try TemporaryFolder.forCopy(in: temporaryFolder)
    defer { folder.remove() }
    func create(_ name: String, _ fill: (FileDescriptor) throws -> Void) throws {
      let path = folder.path + "/" + name
      do {
        let file = try FileDescriptor.open(
          path, .writeOnly, options: [.create, .closeOnExec], permissions: .ownerReadWrite)
        try file.closeAfter { try fill(file) }
      } catch let error as Errno { throw BackupError.system(path: path, operation: "write", code: error.rawValue) }
    }
    try create(BackupManifest.storeName) { database in
      do {
        try read { file, bytes in
          guard file.name == BackupManifest.storeName else { throw EndOfDatabase() }
          try database.writeAll(bytes)
        }
      } catch is EndOfDatabase {}
    }
    if !manifest.contents.isEmpty { mkdir(folder.path + "/" + FileFolder.name, 0o700) }
    for file in manifest.contents { try create(file.name) { try $0.resize(to: Int64(clamping: file.size)) } }
    try prepare(folder.path)
    return try body(Corestore(directory: folder.path, options: StoreOptions(create: false, isReadOnly: true)))
  }
}

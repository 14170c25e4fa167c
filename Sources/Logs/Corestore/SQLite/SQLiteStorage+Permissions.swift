#if canImport(Glibc)
internal import Glibc
#endif

/// Only the owner can access a new store. To share it, change the permissions of the folder and the database file;
/// files created later get the permissions of the database file.
extension SQLiteStorage {
  /// Creates the directory of a store and its database file, unless they exist.
  static func makePrivate(_ directory: String, _ options: StoreOptions) throws(StoreError) {
    try makeDirectory(directory, mode: 0o700)
    if options.fileSystem == nil { makePrivateFile(directory + "/" + fileName) }
  }

  /// Creates an empty file for a database, unless it exists. If that fails, SQLite creates it or reports the error.
  static func makePrivateFile(_ path: String) {
    // Do not open and close the file: that would release the locks of other connections in this process.
    if mknod(path, S_IFREG | 0o600, 0) == 0 { StoreOwner.handOver(path) }
  }

  /// The permissions for files created beside a database.
  static func mode(ofStoreIn directory: String) -> mode_t {
    var info = stat()
    return stat(directory + "/" + fileName, &info) == 0 ? info.st_mode & 0o666 : 0o600
  }
}

import Glibc

/// Recognises the files of a store, which `hc-store(5)` lists.
enum StoreFiles {
  private static let database = "store.db"
  private static let secrets = "secrets"
  private static let files = "files"
  private static let names = [
    database, "store.db-wal", "store.db-shm", "store.db-journal", "notify", "node.lock", "node.status", secrets,
    "node.peers", "node.order", "node.calls", "node.relay", "reserve", files,
  ]
  /// The first bytes of every SQLite database.
  private static let magic = Array("SQLite format 3\0".utf8)
  /// The application id in the database of a store, and its offset.
  private static let application = (offset: 68, id: Array("hypS".utf8))

  /// The folder of the store that owns a path, or would own a file created there; nil for none.
  static func store(of path: String) -> String? {
    let folder = FilePlace.folder(of: path)
    let name = FilePlace.name(of: path)
    if names.contains(name), isStore(folder) { return folder }
    if let place = FileIdentity(path: folder), place == FileIdentity(path: "\(folder)/../\(files)"),
      isStore("\(folder)/..")
    {
      return FilePlace.name(of: folder) == files ? FilePlace.folder(of: folder) : folder + "/.."
    }
    let parent = FilePlace.name(of: folder) == secrets ? FilePlace.folder(of: folder) : folder + "/.."
    if isSecret(name), let place = FileIdentity(path: folder), place == FileIdentity(path: "\(parent)/\(secrets)"),
      isStore(parent)
    {
      return parent
    }
    return nil
  }

  /// Whether the file belongs to the store in `folder`, whatever path led to it.
  static func contains(_ file: FileIdentity, in folder: String) -> Bool {
    (names.map { "\(folder)/\($0)" } + secretFiles(in: folder)).contains { FileIdentity(path: $0) == file }
  }

  /// Whether a file is the database of a store. Never call this for a database that this process has open: closing any
  /// descriptor of a file drops the locks that SQLite holds on it.
  static func isDatabase(_ path: String) -> Bool {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: 72)
    guard read(descriptor, &bytes, bytes.count) == bytes.count else { return false }
    return bytes.starts(with: magic) && bytes[application.offset...].elementsEqual(application.id)
  }

  /// A folder that lost its database still counts: its secrets are worth as much.
  private static func isStore(_ folder: String) -> Bool {
    access("\(folder)/\(secrets)/seed", F_OK) == 0 || isDatabase("\(folder)/\(database)")
  }

  private static func isSecret(_ name: String) -> Bool {
    name == "seed" || name == "registry.note"
      || name.utf8.count == 64 && name.allSatisfy { $0.isHexDigit && !$0.isUppercase }
  }

  private static func secretFiles(in folder: String) -> [String] {
    (Folder.names(in: "\(folder)/\(secrets)") ?? []).filter(isSecret).map { "\(folder)/\(secrets)/\($0)" }
  }
}

public import ByteCoding

#if canImport(Glibc)
internal import Glibc
#endif

/// Stores secrets as files of mode 0600 in a directory of mode 0700, as raw bytes: the primary key in `seed`, and each
/// secret key in a file named after its public key in hex.
public final class SecretDirectory: SecretStore {
  /// The name of the directory in the store's directory.
  public static let name = "secrets"
  private static let seedName = "seed"
  private static let noteName = "registry.note"

  /// The path of the directory.
  public let path: String

  /// Finds the secrets of the store in `directory`. Creates nothing until a secret is stored.
  public init(storeDirectory directory: String) { path = directory + "/" + Self.name }

  public func primaryKey() throws -> Fixed32? {
    guard let bytes = try read(Self.seedName, count: 32) else { return nil }
    return Fixed32(bytes)
  }

  public func establishPrimaryKey(_ key: Fixed32) throws -> Fixed32 {
    try keep(key.bytes, as: Self.seedName)
    return try primaryKey() ?? key
  }

  public func secretKey(for publicKey: Fixed32) throws -> [UInt8]? { try read(publicKey.description, count: 64) }

  public func setSecretKey(_ secretKey: [UInt8], for publicKey: Fixed32) throws {
    try keep(secretKey, as: publicKey.description)
  }

  /// What must outlast the database. A backup leaves it out, since that has the database.
  package func note() throws -> [UInt8]? { try read(Self.noteName, count: nil) }
  package func setNote(_ bytes: [UInt8]) throws { try keep(bytes, as: Self.noteName, replaces: true) }

  private func read(_ name: String, count: Int?) throws -> [UInt8]? {
    let file = path + "/" + name
    let descriptor = open(file, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else {
      if errno == ENOENT || errno == ENOTDIR { return nil }
      throw failure("read", file, errno)
    }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: count.map { $0 + 1 } ?? 1 << 16)
    let found = Glibc.read(descriptor, &bytes, bytes.count)
    guard found >= 0 else { throw failure("read", file, errno) }
    if let count, found != count {
      throw StoreError.corrupt(path: file, detail: "the file must contain a secret of exactly \(count) bytes")
    }
    return Array(bytes[..<found])
  }

  /// Writes a file atomically, and replaces an existing one only on request. On return its name is on disk too, even for an
  /// existing file: the process that wrote it may have failed to sync.
  private func keep(_ bytes: [UInt8], as name: String, replaces: Bool = false) throws {
    let isNew = access(path, F_OK) != 0
    try SQLiteStorage.makeDirectory(path, mode: 0o700)
    if isNew { StoreOwner.handOver(path) }
    let file = path + "/" + name
    if !replaces, access(file, F_OK) == 0 { return try SQLiteStorage.sync(directory: path) }
    let draft = "\(file).\(getpid()).\(UInt32.random(in: 0 ... .max))"
    guard SmallFile.write(bytes, to: file, through: draft, syncs: true, replaces: replaces) else {
      throw failure("write", file, errno)
    }
    try SQLiteStorage.sync(directory: path)
  }

  private func failure(_ operation: String, _ path: String, _ code: Int32) -> StoreError {
    let detail = String(cString: strerror(code))
    switch code {
    case ENOSPC, EDQUOT: return .diskFull(path: path)
    case EACCES, EROFS, EPERM: return .readOnly(path: path, detail: detail)
    default: return .system(path: path, operation: operation, detail: detail)
    }
  }
}

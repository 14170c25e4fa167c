import CZstd
import Hyperdrive

/// Recognises the files of stores and of their backups. Such files are secrets, since they hold a whole database, the
/// files of its models, or the keys of its node.
///
/// A database and a backup are known by their first bytes, and a model's large file by its name and size. The other files
/// have ordinary names and contents, so they count only in a *data folder*: a store (`hc-store(5)`) or a repository of
/// snapshots (`hc-backup(5)`).
package enum StoredData {
  /// Marks a repository of snapshots.
  private static let repositoryMarker = "hypertools-repository"
  package static let databaseName = "store.db"
  private static let seedPath = ["secrets", "seed"]

  /// The bytes of an SQLite header up to the end of its application id.
  private static let headerByteCount = 72
  /// zstd gives out nothing before it has a whole block, of up to 128 KiB.
  private static let blockByteCount = 129 << 10

  /// The files directly in a data folder. A file of the user's own in that folder is no secret.
  private static let entryNames: Set = [
    "reserve", "jobs", "scrub", "notify", "audit", "audit.gap",
    "conflicts", "conflict-index", "conflict-alarm", "last-backup", "backup.note", "backup-folders", "upstream.note",
    "upstream.full",
    "node.lock", "node.protections", "node.new", "node.created", "node.copied", "node.tentative", "node.refused",
    repositoryMarker,
    "damage",
  ]
  private static let entryPrefixes = [
    databaseName, "damaged-", "node.log", "node.options", "node.run", "node.last-run",
  ]

  /// The data folder whose presence a file proves, if any.
  package static func folder(shownBy path: [String], content: KnownSecret.Content) throws -> [String]? {
    if path.suffix(2) == seedPath { return path.dropLast(2) }
    guard try path.last == repositoryMarker || path.last == databaseName && isContent(content) else { return nil }
    return path.dropLast()
  }

  /// Whether a folder has one of the files that prove a data folder.
  ///
  /// - Parameter read: the ``KnownSecret/Content`` of a path, which is nil if there is no such file.
  package static func isDataFolder(
    _ folder: [String], read: (_ path: [String], _ limit: Int) throws -> (byteCount: UInt64, bytes: [UInt8])?
  ) throws -> Bool {
    try [seedPath, [repositoryMarker], [databaseName]].map { folder + $0 }.contains { path in
      try read(path, 0) != nil && self.folder(shownBy: path) { try read(path, $0) } != nil
    }
  }

  /// The folders that would own a file if they were data folders.
  static func possibleOwners(of path: [String]) -> [[String]] {
    path.indices.filter { isEntry(path[$0], containing: path[($0 + 1)...].first) }.map { Array(path[..<$0]) }
  }

  private static func isEntry(_ name: String, containing child: String?) -> Bool {
    guard let child else { return entryNames.contains(name) || entryPrefixes.contains(where: name.hasPrefix) }
    // Models have folders with most of these names, too, so the name of the file must fit as well.
    switch name {
    case "secrets", "programs", "mirrors": return true
    case "index", "uploads": return child.allSatisfy { $0.isNumber || $0 == "-" }
    case "snapshots": return child.split(separator: ".").dropFirst().starts(with: ["tar", "zst"])
    case "files":
      return child.hasPrefix("get-") || child.hasPrefix("put-")
        || child.utf8.count >= 64 && child.prefix(64).allSatisfy(\.isHexDigit)
    default: return false
    }
  }

  /// Whether a file looks like a large content in the folder `files`. This sign needs no data folder, because a client may
  /// commit hundreds of such files before it reaches the file that shows the folder.
  static func isLargeFile(_ path: [String], content: KnownSecret.Content) throws -> Bool {
    guard path.dropLast().last == "files", let name = path.last, name.utf8.count == 64, name.allSatisfy(\.isHexDigit)
    else { return false }
    return try content(0)?.byteCount ?? 0 >= Content.ownFileByteCount
  }

  /// Whether a file is the database of a store, a backup or a snapshot, whatever its name.
  static func isContent(_ content: KnownSecret.Content) throws -> Bool {
    guard let header = try content(headerByteCount)?.bytes else { return false }
    if header.starts(with: "SQLite format 3\0".utf8) { return header.dropFirst(68).starts(with: "hypS".utf8) }
    return try header.starts(with: [0x28, 0xb5, 0x2f, 0xfd]) && isBackup(content(blockByteCount)?.bytes ?? [])
  }

  /// A backup is a tape archive that begins with a manifest, whose first field names the format.
  private static func isBackup(_ compressed: [UInt8]) -> Bool {
    guard let context = ZSTD_createDCtx() else { return false }
    defer { ZSTD_freeDCtx(context) }
    // Backups have a window of 2 MiB. The limit keeps other files from choosing how much memory is taken.
    ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, 23)
    var start = [UInt8](repeating: 0, count: 1_024)
    compressed.withUnsafeBytes { source in
      start.withUnsafeMutableBytes { target in
        var input = ZSTD_inBuffer(src: source.baseAddress, size: source.count, pos: 0)
        var output = ZSTD_outBuffer(dst: target.baseAddress, size: target.count, pos: 0)
        _ = ZSTD_decompressStream(context, &output, &input)
      }
    }
    let manifest = start[512...].filter { $0 > 32 }
    return start.starts(with: "manifest.json\0".utf8)
      && ["backup", "snapshot"].contains { manifest.starts(with: #"{"format":"hypertools-\#($0)""#.utf8) }
  }
}

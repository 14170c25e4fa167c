internal import CStatx

#if canImport(Glibc)
internal import Glibc
#endif

/// Identifies the database file of a store and its folder, to tell the original from a copy.
///
/// No program can set the creation time of a file. It stays the same when the file is moved within its file system,
/// while a copy gets a new one. The place is stored in the store's own data, so every copy contains it.
struct StorePlace: Equatable {
  /// The creation time of the database file, in nanoseconds since 1970.
  let birth: Int64
  /// The btrfs subvolume that holds the file, because a snapshot has the same files in another subvolume. 0 on other
  /// file systems.
  let volume: UInt64
  /// The fingerprint of the primary key. With another key, the store writes other logs.
  let key: String
  /// The path of the folder, with links resolved.
  let folder: String

  /// Determines the place of the database at `path`. Nil when the file system does not support it.
  init?(database path: String, key: String) {
    let kind = hypertools_file_system(path)
    let birth = hypertools_birth_time(path)
    guard birth != 0, Self.keepsBirth.contains(kind), let real = realpath(path, nil) else { return nil }
    defer { free(real) }
    self.birth = birth
    self.key = key
    volume = kind == Self.btrfs ? hypertools_volume(path) : 0
    folder = String(String(cString: real).dropLast(SQLiteStorage.fileName.count + 1))
  }

  init?(_ bytes: [UInt8]) {
    let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n", maxSplits: 3)
    guard lines.count == 4, let birth = Int64(lines[0]), let volume = UInt64(lines[1]) else { return nil }
    (self.birth, self.volume, key, folder) = (birth, volume, String(lines[2]), String(lines[3]))
  }

  /// The stored form of the place: one line for each part.
  var encoded: [UInt8] { Array("\(birth)\n\(volume)\n\(key)\n\(folder)".utf8) }

  /// Whether both are the same file, even if it was moved.
  func isSameFile(as other: StorePlace) -> Bool { birth == other.birth && volume == other.volume }

  /// Whether the file is still in its folder.
  var isThere: Bool {
    StorePlace(database: folder + "/" + SQLiteStorage.fileName, key: key).map { isSameFile(as: $0) } ?? false
  }

  /// Whether the folder at this path is still the one in which the file was made: a copy of it would be younger.
  var hasSameFolder: Bool { hypertools_birth_time(folder) <= birth }

  private static let btrfs: UInt = 0x9123_683e
  /// The file systems that store the creation time with the file, by their statfs(2) numbers: ext4, XFS, btrfs, F2FS,
  /// tmpfs, overlayfs, ZFS and bcachefs. Others ask a server, or derive it from times that change. Their answers are no
  /// reason to refuse a store.
  private static let keepsBirth: Set<UInt> = [
    0xef53, 0x5846_5342, btrfs, 0xf2f5_2010, 0x0102_1994, 0x794c_7630, 0x2fc1_2fc1, 0xca45_1a4e,
  ]
}

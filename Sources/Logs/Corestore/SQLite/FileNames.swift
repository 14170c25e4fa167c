import Basics

#if canImport(Glibc)
internal import Glibc
#endif

/// Checks that the names of an open database still lead to its files.
///
/// A file that is moved, replaced or removed stays open: SQLite continues to write to it, but no other process will
/// ever find those commits. So the names are checked before each commit. Usually it is enough to check the open folder,
/// whose time stamp changes with every change of a name in it, and of its own. A move of a folder further up is noticed
/// a little later.
final class FileNames {
  private let files: [(path: String, stamp: FileStamp)]
  private let folder: Int32
  /// The stamp of the folder at a time when all names led to the open files.
  private var settled: FileStamp?
  /// The time at which all names are checked again in any case.
  private var nextLook = 0
  /// Whether only the write-ahead log has lost its name. Then no other process has opened the store since, and the
  /// content of the log can still be copied to the database file.
  private(set) var isLogGone = false

  /// Records the files of an open database.
  ///
  /// - Parameter opened: the database file as it was before it was opened; nil when it was only created then. The name
  ///   may lead to another file by now.
  init(database path: String, opened: FileStamp?) {
    files = ["", "-wal", "-shm"].compactMap { suffix in
      let stamp = (suffix.isEmpty ? opened : nil) ?? FileStamp(path + suffix)
      return stamp.map { (path + suffix, $0) }
    }
    folder = open(path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
  }

  deinit { if folder >= 0 { close(folder) } }

  /// The first name that no longer leads to the open file.
  func missing() -> String? {
    let time = SystemClock.coarse.nanoseconds
    if let settled, time < nextLook, settled == FileStamp(descriptor: folder) { return nil }
    settled = nil
    isLogGone = false
    let now = SystemClock.wall.nanoseconds
    let stamp = FileStamp(descriptor: folder)
    for file in files {
      let found = FileStamp(file.path)
      if file.stamp.isSameFile(as: found) { continue }
      isLogGone = found == nil && file.path.hasSuffix("-wal")
      return file.path
    }
    if let stamp, stamp.isSettled(at: now) { settled = stamp }
    nextLook = time + 20_000_000
    return nil
  }

  /// The open database file.
  var database: FileStamp? { files.first?.stamp }

  /// Whether the database file was written since it was opened.
  var hasChangedDatabase: Bool { files.first.map { $0.stamp != FileStamp($0.path) } ?? true }
}

import Glibc

/// Temporary files that an ``AtomicFile`` left because its process was killed.
///
/// The process that writes such a file holds a lock on it. Process ids repeat often in containers, and a new process
/// could not create its file while an old one has the same name.
enum AbandonedFiles {
  /// What follows the target's name in the name of a temporary file, before the process id.
  static let mark = ".new."

  /// Seconds after which an unlocked, empty file counts as abandoned. A younger one may belong to a process that has
  /// not locked it yet.
  private static let age = 60

  static func remove(for target: String) {
    let folder = FilePlace.folder(of: target)
    let start = (target.split(separator: "/").last.map(String.init) ?? target) + mark
    for name in Folder.names(in: folder) ?? [] {
      guard name.hasPrefix(start), let process = Int32(name.dropFirst(start.count)) else { continue }
      let path = "\(folder)/\(name)"
      let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW)
      guard descriptor >= 0 else { continue }
      var info = stat()
      let hadLock = fstat(descriptor, &info) == 0 && (info.st_size > 0 || info.st_mtim.tv_sec < time(nil) - age)
      if hadLock || process == getpid(), flock(descriptor, LOCK_EX | LOCK_NB) == 0 { unlink(path) }
      close(descriptor)
    }
  }
}

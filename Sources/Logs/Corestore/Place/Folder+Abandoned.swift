import Glibc

/// A process locks its temporary folders, so one without a lock was left by a process that was killed.
extension Folder {
  /// How the temporary folders of backups are named.
  package static let backupPrefix = ".hypertools-snapshot-"

  package static func removeAbandonedBackups(in folder: String) {
    abandoned(in: folder, name: backupPrefix, whileLocked: remove)
  }

  /// The folders with this name and six more characters that no process uses.
  ///
  /// - Parameter whileLocked: may remove each. A process that has only just made it cannot lock it meanwhile.
  @discardableResult
  package static func abandoned(in parent: String, name: String, whileLocked: (String) -> Void = { _ in }) -> [String] {
    (names(in: parent) ?? []).filter { $0.hasPrefix(name) && $0.utf8.count == name.utf8.count + 6 }.compactMap { name in
      let path = "\(parent)/\(name)"
      let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW)
      guard descriptor >= 0 else { return nil }
      defer { close(descriptor) }
      // Where all users can write, root must not descend into what one of them has made.
      var (own, above) = (stat(), stat())
      guard fstat(descriptor, &own) == 0, stat(parent, &above) == 0,
        above.st_mode & S_ISVTX == 0 || own.st_uid == geteuid()
      else { return nil }
      guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else { return nil }
      whileLocked(path)
      return path
    }
  }

  /// Removes a file, or a folder with its contents. Links are not followed.
  package static func remove(_ path: String) {
    var status = stat()
    guard unlink(path) != 0, lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else { return }
    for name in names(in: path) ?? [] { remove(path + "/" + name) }
    rmdir(path)
  }
}

#if canImport(Glibc)
internal import Glibc
#endif

/// Keeps a store usable for its owner when root works on it, as SQLite does with the files beside a database.
package enum StoreOwner {
  /// Gives a file that root has made to the owner of its folder. Does nothing for other users.
  package static func handOver(_ path: String) {
    guard geteuid() == 0, let slash = path.lastIndex(of: "/") else { return }
    // The owner can replace any part of the path by a link, so the folder is looked up only once.
    let folder = open(String(path[...slash]), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard folder >= 0 else { return }
    defer { close(folder) }
    let name = String(path[slash...].dropFirst())
    var (owner, file) = (stat(), stat())
    guard fstat(folder, &owner) == 0, owner.st_uid != 0, fstatat(folder, name, &file, AT_SYMLINK_NOFOLLOW) == 0,
      file.st_uid == 0, file.st_nlink == 1 || file.st_mode & S_IFMT == S_IFDIR
    else { return }
    fchownat(folder, name, owner.st_uid, owner.st_gid, AT_SYMLINK_NOFOLLOW)
  }
}

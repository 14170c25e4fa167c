import Glibc

/// Lists and syncs folders, and spells their paths.
package enum Folder {
  /// The names in a folder, without `.` and `..`; nil when it cannot be read, for the reason in `errno`.
  package static func names(in path: String) -> [String]? {
    names(closing: open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC))?.map { String(decoding: $0, as: UTF8.self) }
  }

  /// Like ``names(in:)``, for a folder that is open. The names are bytes, since they need not be UTF-8.
  package static func names(inOpen descriptor: Int32) -> [[UInt8]]? {
    names(closing: fcntl(descriptor, F_DUPFD_CLOEXEC, 0))
  }

  private static func names(closing descriptor: Int32) -> [[UInt8]]? {
    guard descriptor >= 0 else { return nil }
    guard let stream = fdopendir(descriptor) else {
      close(descriptor)
      return nil
    }
    defer { closedir(stream) }
    // A duplicate of a descriptor begins where the last listing has ended.
    rewinddir(stream)
    var names: [[UInt8]] = []
    while true {
      // Only this number tells a failure from the end of the folder.
      errno = 0
      guard let entry = readdir(stream) else { return errno == 0 ? names : nil }
      let name = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
      if !name.elementsEqual(".".utf8), !name.elementsEqual("..".utf8) { names.append(name) }
    }
  }

  /// Waits until the names in a folder are on disk; only then does a new name survive a power failure.
  ///
  /// - Returns: false for the reason in `errno`. A folder that cannot be opened is no failure, nor is a file system
  ///   that cannot sync folders.
  package static func sync(_ path: String) -> Bool {
    let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { return true }
    defer { close(descriptor) }
    return fsync(descriptor) == 0 || [EINVAL, ENOTSUP, EROFS].contains(errno)
  }

  /// The folder that has a file or a folder.
  package static func parent(of path: String) -> String {
    let parts = path.split(separator: "/").dropLast().joined(separator: "/")
    return path.hasPrefix("/") ? "/" + parts : parts.isEmpty ? "." : parts
  }

  /// One spelling for each path. Links are not resolved, since they may lead to a disk that is missing or hangs.
  package static func absolute(_ path: String) -> String {
    let whole = (path.hasPrefix("/") ? "" : resolved(".") ?? "") + "/" + path
    return "/" + whole.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
  }

  /// The absolute path without links; nil if nothing has that name.
  package static func resolved(_ path: String) -> String? {
    guard let found = realpath(path, nil) else { return nil }
    defer { free(found) }
    return String(cString: found)
  }
}

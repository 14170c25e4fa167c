import Glibc
import SystemPackage

package enum Folder {
  /// The names in a folder, without `.` and `..`; nil when it cannot be read, for the reason in `errno`.
  package static func names(in path: String) -> [String]? {
    do {
      let folder = try FileDescriptor.open(path, .readOnly, options: [.directory, .closeOnExec])
      return try folder.closeAfter(folder.names).map { String(decoding: $0, as: UTF8.self) }
    } catch {
      errno = error.systemCode
      return nil
    }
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

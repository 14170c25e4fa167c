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
}

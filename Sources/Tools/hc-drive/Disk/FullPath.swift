import Glibc

enum FullPath {
  /// The absolute path of something that exists, with all links resolved; nil when it cannot be found.
  static func resolve(_ path: String) -> String? {
    guard let found = realpath(path, nil) else { return nil }
    defer { free(found) }
    let text = String(cString: found)
    return text == "/" ? "" : text
  }
}

import Glibc

package enum FilePlace {
  /// The limit that Linux has, too.
  private static let maximumLinkCount = 40

  package static func folder(of path: String) -> String {
    guard let end = path.lastIndex(of: "/") else { return "." }
    return end == path.startIndex ? "/" : String(path[..<end])
  }

  static func name(of path: String) -> String {
    path.lastIndex(of: "/").map { String(path[path.index(after: $0)...]) } ?? path
  }

  /// The path at the end of a chain of symbolic links; the file there need not exist.
  static func target(of path: String) throws(ToolError) -> String {
    var target = path
    for _ in 0..<maximumLinkCount {
      var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
      let count = readlink(target, &buffer, buffer.count)
      guard count > 0 else { return target }
      let link = String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
      target = link.hasPrefix("/") ? link : "\(folder(of: target))/\(link)"
    }
    throw .system("cannot create \(path)", ELOOP)
  }

  /// The permissions of a file that this user owns; nil when there is no such file.
  static func chosenMode(of path: String) -> mode_t? {
    var info = stat()
    guard stat(path, &info) == 0, info.st_uid == geteuid() else { return nil }
    return info.st_mode & 0o777
  }

  /// Whether the path is free or holds a regular file, which can be replaced; false for devices, FIFOs and sockets.
  static func isRegular(_ target: String, _ path: String) throws(ToolError) -> Bool {
    var info = stat()
    guard stat(target, &info) == 0 else { return true }
    switch info.st_mode & S_IFMT {
    case S_IFREG: return true
    case S_IFDIR: throw .system("cannot create \(path)", EISDIR)
    default: return false
    }
  }
}

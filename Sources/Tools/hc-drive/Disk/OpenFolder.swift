import Corestore
import Glibc
import Hyperdrive
import SystemPackage
import ToolKit

/// An open folder. Names given to it may have slashes.
final class OpenFolder {
  let descriptor: FileDescriptor
  /// What messages call it.
  let path: String

  convenience init(_ path: String) throws {
    try self.init(attempt("cannot open the folder \(path)") { try Self.open(path, in: AT_FDCWD, O_DIRECTORY) }, path)
  }

  private init(_ descriptor: FileDescriptor, _ path: String) { (self.descriptor, self.path) = (descriptor, path) }

  deinit { try? descriptor.close() }

  private static func open(_ name: String, in folder: Int32, _ flags: Int32, mode: mode_t = 0) throws -> FileDescriptor
  {
    var found: Int32 = -1
    try FileDescriptor.call {
      found = openat(folder, name, flags | O_CLOEXEC | O_NOCTTY, mode)
      return found
    }
    return FileDescriptor(rawValue: found)
  }

  /// - Throws: `Errno`.
  func open(_ name: String, _ flags: Int32, mode: mode_t = 0) throws -> FileDescriptor {
    try Self.open(name, in: descriptor.rawValue, flags, mode: mode)
  }

  /// - Throws: `Errno`.
  func folder(_ name: String, followsLink: Bool = false) throws -> OpenFolder {
    OpenFolder(try open(name, O_DIRECTORY | (followsLink ? 0 : O_NOFOLLOW)), name == "." ? path : "\(path)/\(name)")
  }

  /// What has a name, without following a link there; nil when nothing does.
  func status(_ name: String) throws(ToolError) -> stat? {
    var status = stat()
    if fstatat(descriptor.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0 { return status }
    let code = errno
    guard code == ENOENT || code == ENOTDIR else { throw .system("cannot read \(path)/\(name)", code) }
    return nil
  }

  /// The text of a link; nil when nothing or something else has the name.
  func link(_ name: String) throws(ToolError) -> String? {
    var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
    let (count, code) = (readlinkat(descriptor.rawValue, name, &buffer, buffer.count), errno)
    if count >= 0 { return String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self) }
    guard [ENOENT, ENOTDIR, EINVAL, ELOOP, ENAMETOOLONG].contains(code) else {
      throw .system("cannot read the link \(path)/\(name)", code)
    }
    return nil
  }

  /// The names in a folder below this one: all of them, or an error. Nil when it is not there.
  func names(in folder: DrivePath, followsLink: Bool = false) throws -> [[UInt8]]? {
    try attempt("cannot read the folder \(place(folder))") {
      do {
        let open = try self.folder(folder.relative, followsLink: followsLink)
        defer { withExtendedLifetime(open) {} }
        guard let names = Folder.names(inOpen: open.descriptor.rawValue) else { throw Errno(rawValue: errno) }
        return names
      } catch Errno.noSuchFileOrDirectory where folder != .root { return nil }
    }
  }

  /// What messages call something below this folder.
  func place(_ member: DrivePath) -> String { member == .root ? path : path + member.description }
}

extension DrivePath {
  /// The longest path that Linux takes. It limits the depth of folders, too.
  static let byteLimit = 4095

  /// The path from the root, as system calls take it.
  var relative: String { self == .root ? "." : String(decoding: bytes.dropFirst(), as: UTF8.self) }
  var nameText: String {
    String(decoding: bytes.reversed().prefix { $0 != UInt8(ascii: "/") }.reversed(), as: UTF8.self)
  }
}

extension stat {
  var isRegular: Bool { st_mode & S_IFMT == S_IFREG }
  var isFolder: Bool { st_mode & S_IFMT == S_IFDIR }
  var isLink: Bool { st_mode & S_IFMT == S_IFLNK }
  var isExecutable: Bool { st_mode & S_IXUSR != 0 }
}

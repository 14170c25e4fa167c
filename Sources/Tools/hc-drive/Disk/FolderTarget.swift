import ByteCoding
import Corestore
import Glibc
import Hyperdrive
import SystemPackage
import ToolKit

/// A folder on the disk into which files of a drive are written.
///
/// The writer of a drive chooses all its paths and links, so nothing here is trusted: folders are opened one by one
/// without following links, and nothing is written outside of the target.
final class FolderTarget {
  /// The file that is being written. It gets its name when it is complete.
  static let partName = ".hc-drive.part"

  /// The open folder; nil when it is missing.
  let root: Folder?
  private let path: String
  /// The files that arrive in this run; see ``LargeFiles``.
  var arriving: Set<String> = []
  /// The files written in this run, by their place on the disk, to notice names that the disk takes for one.
  private var written: [FileIdentity: DrivePath] = [:]

  /// Opens the folder.
  ///
  /// - Parameter creating: whether to make it, and the folders above it, if they are missing.
  init(_ path: String, creating: Bool) throws(ToolError) {
    if creating {
      for end in path.indices.dropFirst() where path[end] == "/" { mkdir(String(path[..<end]), 0o777) }
      mkdir(path, 0o777)
    }
    let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 || (errno == ENOENT && !creating) else {
      throw .system("cannot open the folder \(path)", errno)
    }
    root = descriptor < 0 ? nil : Folder(descriptor: descriptor)
    self.path = path
  }

  /// Opens the folder of a file.
  ///
  /// - Parameter creating: whether to make what is missing.
  /// - Returns: nil when it is missing.
  func folder(of file: DrivePath, creating: Bool) throws(ToolError) -> Folder? {
    if let problem = file.diskProblem ?? (file.name.starts(with: Self.partName.utf8) ? "it is kept for parts" : nil) {
      throw ToolError(.refused, "\(file) cannot be a file on a disk: \(problem)")
    }
    guard var current = root else { return nil }
    for part in file.parts.dropLast() {
      let name = Self.name(part)
      if creating { mkdirat(current.descriptor, name, 0o777) }
      let next = openat(current.descriptor, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
      guard next >= 0 else {
        if errno == ENOENT, !creating { return nil }
        if errno == ENOTDIR || errno == ELOOP {
          throw ToolError(
            .refused, "\(file) cannot be written: \(String(decoding: part, as: UTF8.self)) is not a folder in \(path)",
            hint: "a link or a file has that name; remove it, or use --delete if the drive does not have it")
        }
        throw .system("cannot open the folder of \(file)", errno)
      }
      current = Folder(descriptor: next)
    }
    return current
  }

  /// Writes a file, which appears when it is complete.
  func write(_ file: DriveFile, _ onBytes: (Int) -> Void) throws {
    guard let folder = try folder(of: file.path, creating: true) else { return }
    try folder.lock()
    let part = Self.partName
    // An interrupted run may have left one.
    unlinkat(folder.descriptor, part, 0)
    do {
      if let link = file.entry.link {
        guard symlinkat(try target(of: link, at: file.path), folder.descriptor, part) == 0 else {
          throw ToolError.system("cannot make the link \(file.path)", errno)
        }
      } else {
        try writeContent(file, folder, part, onBytes)
      }
      try name(part, in: folder, file.path, in: folder)
    } catch {
      unlinkat(folder.descriptor, part, 0)
      throw error
    }
  }

  /// Gives a complete part its name.
  func name(_ part: String, in source: Folder, _ file: DrivePath, in folder: Folder) throws(ToolError) {
    let name = Self.name(file.name)
    guard renameat(source.descriptor, part, folder.descriptor, name) == 0 else {
      guard errno == EISDIR || errno == ENOTEMPTY || errno == EEXIST else {
        throw ToolError.system("cannot write \(file)", errno)
      }
      throw ToolError(
        .refused, "\(file) cannot be written: it is a folder in \(path)",
        hint: "remove it, or use --delete if the drive does not have its files")
    }
    var status = stat()
    if fstatat(folder.descriptor, name, &status, AT_SYMLINK_NOFOLLOW) == 0 { written[FileIdentity(status)] = file }
  }

  func checkName(_ path: DrivePath, in folder: Folder, _ name: String) throws(ToolError) {
    var status = stat()
    guard fstatat(folder.descriptor, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { return }
    if let other = written[FileIdentity(status)], other != path {
      throw ToolError(
        .refused, "\(path) cannot be written beside \(other): this disk takes the two names for one",
        hint: "get them one after the other into different folders")
    }
  }

  private func writeContent(
    _ file: DriveFile, _ folder: Folder, _ name: String, _ onBytes: (Int) -> Void
  ) throws {
    let mode: mode_t = file.entry.isExecutable ? 0o777 : 0o666
    let descriptor = openat(folder.descriptor, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode)
    guard descriptor >= 0 else { throw ToolError.system("cannot write \(file.path)", errno) }
    let output = Output(descriptor: descriptor, name: "\(file.path)")
    do {
      // A network file system may report a full disk only when the file is closed.
      try FileDescriptor(rawValue: descriptor).closeAfter {
        var reader = try file.content?.reader()
        while let block = try reader?.next() {
          try output.write(block)
          onBytes(block.count)
        }
        try output.flush()
      }
    } catch let error as Errno { throw ToolError.system("cannot write \(file.path)", error.rawValue) }
  }

  /// What a link of the drive is on the disk. The drive's root is the target folder.
  private func target(of link: String, at path: DrivePath) throws -> String {
    guard let place = try? DrivePath(link, in: path.folder, convention: .unix) else {
      throw ToolError(
        .refused, "the link \(path) is not written: it leads out of the drive, to \(link)",
        hint: "make it yourself if you trust it")
    }
    guard link.utf8.first == UInt8(ascii: "/") else { return link }
    let up = String(repeating: "../", count: path.parts.count - 1)
    let down = place.description.utf8.dropFirst()
    return up + String(decoding: down, as: UTF8.self)
  }

  /// What writing a file would do; nil when the disk has it already.
  ///
  /// - Parameter onBytes: called with the number of bytes that were compared.
  func change(for file: DriveFile, _ onBytes: (Int) -> Void) throws -> MirrorStep.Kind? {
    let folder = try folder(of: file.path, creating: false)
    try OutputGuard.check(path + file.path.description)
    if let link = file.entry.link { _ = try target(of: link, at: file.path) }
    let name = Self.name(file.path.name)
    var status = stat()
    guard let folder, fstatat(folder.descriptor, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { return .add }
    try checkName(file.path, in: folder, name)
    return try isEqual(file, in: folder, status, onBytes) ? nil : .change
  }

  private func isEqual(_ file: DriveFile, in folder: Folder, _ status: stat, _ onBytes: (Int) -> Void) throws -> Bool {
    let name = Self.name(file.path.name)
    if let link = file.entry.link {
      guard status.st_mode & S_IFMT == S_IFLNK else { return false }
      return try linkText(name, in: folder.descriptor)?.isExactly(target(of: link, at: file.path)) ?? false
    }
    guard status.st_mode & S_IFMT == S_IFREG, (status.st_mode & S_IXUSR != 0) == file.entry.isExecutable,
      try file.content?.isStored() ?? true
    else { return false }
    let byteCount = try file.content?.byteCount() ?? 0
    guard UInt64(status.st_size) == byteCount else { return false }
    let descriptor = openat(folder.descriptor, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    var reader = try file.content?.reader()
    var buffer: [UInt8] = []
    while let block = try reader?.next() {
      if buffer.count != block.count { buffer = [UInt8](repeating: 0, count: block.count) }
      let count = try? buffer.withUnsafeMutableBytes { try FileDescriptor(rawValue: descriptor).fill($0) }
      guard count == block.count, memcmp(buffer, block, block.count) == 0 else { return false }
      onBytes(block.count)
    }
    return true
  }

  /// The files and links on the disk, as far as they can be in a drive.
  func files() throws -> [DrivePath] {
    var found: [DrivePath] = []
    func scan(_ folder: Folder, _ path: DrivePath) throws {
      for name in try folder.names(self.path + path.description)
      where !arriving.contains(String(decoding: name, as: UTF8.self)) {
        guard let text = String(validating: name, as: UTF8.self),
          let child = try? DrivePath(path.description + "/" + text, convention: .unix)
        else { continue }
        let next = openat(folder.descriptor, text, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        if next >= 0 { try scan(Folder(descriptor: next), child) } else { found.append(child) }
      }
    }
    if let root { try scan(root, .root) }
    return found.sorted()
  }

  /// Removes a file, and folders that it leaves empty.
  func remove(_ file: DrivePath) throws(ToolError) {
    try OutputGuard.check(path + file.description)
    guard let folder = try folder(of: file, creating: false) else { return }
    guard unlinkat(folder.descriptor, Self.name(file.name), 0) == 0 || errno == ENOENT else {
      throw .system("cannot remove \(file)", errno)
    }
    var empty = file.folder
    while empty != .root, let parent = try self.folder(of: empty, creating: false),
      unlinkat(parent.descriptor, Self.name(empty.name), AT_REMOVEDIR) == 0
    { empty = empty.folder }
  }

  static func name(_ part: ArraySlice<UInt8>) -> String { String(decoding: part, as: UTF8.self) }
}

/// An open folder.
final class Folder {
  let descriptor: Int32
  init(descriptor: Int32) { self.descriptor = descriptor }
  deinit { close(descriptor) }

  /// Waits until no other process writes into the folder. The lock ends with this object.
  func lock() throws(ToolError) {
    guard flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
    Messages.note("waiting for another hc-drive that writes into the same folder")
    while flock(descriptor, LOCK_EX) != 0 {
      guard errno == EINTR else { throw .system("cannot lock a folder", errno) }
    }
  }

  /// The names in the folder, which messages call `path`.
  func names(_ path: String) throws(ToolError) -> [[UInt8]] {
    do { return try FileDescriptor(rawValue: descriptor).names() } catch {
      throw .system("cannot read the folder \(path)", error.systemCode)
    }
  }
}

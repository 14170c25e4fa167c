import Corestore
import Glibc
import Hyperdrive
import SystemPackage
import ToolKit

/// A file or link in the target folder that does not have its name yet.
final class Part {
  let file: DriveFile
  let path: DrivePath
  private let target: FolderTarget
  private var descriptor: FileDescriptor?
  /// Whether it is removed together with this object. One in which blocks arrive is not: a later run goes on with it.
  private var isTemporary: Bool

  /// - Parameter name: what follows the name of all parts.
  init(for file: DriveFile, named name: String, in folder: DrivePath, of target: FolderTarget, isTemporary: Bool) {
    (self.file, self.target, self.isTemporary) = (file, target, isTemporary)
    path = folder.appending("\(FolderTarget.partName)-\(name)".utf8)
  }

  deinit {
    try? descriptor?.close()
    if isTemporary, let folder = try? folder() { unlinkat(folder.descriptor.rawValue, path.nameText, 0) }
  }

  var fullPath: String { target.fullPath + path.description }

  private func folder() throws -> OpenFolder {
    guard let folder = try target.folder(of: path, creating: false) else { throw Errno.noSuchFileOrDirectory }
    return folder
  }

  func writing<R>(_ body: () throws -> R) throws -> R { try attempt("cannot write \(target.path)\(file.path)", body) }

  /// Makes the file, or opens the one that an earlier run has made.
  func open(creating: Bool) throws -> FileDescriptor {
    if let descriptor { return descriptor }
    // Others must not read it before it gets the permissions of the file that it replaces.
    let mode: mode_t =
      try target.status(of: file.path)?.isRegular == true ? 0o600 : file.entry.isExecutable ? 0o777 : 0o666
    let flags = O_RDWR | O_NOFOLLOW | (!creating ? 0 : isTemporary ? O_CREAT | O_EXCL : O_CREAT)
    let opened = try writing { try folder().open(path.nameText, flags, mode: mode) }
    descriptor = opened
    return opened
  }

  /// Makes the file with its size, for others to write.
  func reserve(_ byteCount: UInt64) throws {
    let isNew = Room.taken(by: fullPath) == 0
    let descriptor = try open(creating: true)
    do { try writing { try descriptor.reserve(byteCount) } } catch {
      // What was reserved before the disk was full would keep it so.
      if isNew { unlink(fullPath) }
      throw error
    }
    try close()
  }

  func link(to text: String) throws {
    let folder = try folder()
    try attempt("cannot make the link \(target.path)\(file.path)") {
      try FileDescriptor.call { symlinkat(text, folder.descriptor.rawValue, path.nameText) }
    }
  }

  /// A network file system may report a full disk only now.
  private func close() throws { try writing { try descriptor.take()?.close() } }

  /// Gives a file the permissions of the one that it replaces, and waits until it is on disk.
  func sync() throws {
    guard file.entry.link == nil else { return }
    let descriptor = try open(creating: false)
    try writing {
      var status = stat()
      try FileDescriptor.call { fstat(descriptor.rawValue, &status) }
      var mode = status.st_mode
      if let old = try target.status(of: file.path), old.isRegular {
        mode = old.st_mode
        // Its group may have had rights that ours must not get.
        if fchown(descriptor.rawValue, old.st_uid, old.st_gid) != 0, fchown(descriptor.rawValue, .max, old.st_gid) != 0
        {
          mode = mode & ~0o070 | (mode & 0o007) << 3
        }
      }
      let wanted = file.entry.mode(from: mode)
      // Some file systems have no permissions.
      if wanted != status.st_mode & 0o7777 {
        try FileDescriptor.call(ignoring: [EPERM, ENOTSUP]) { fchmod(descriptor.rawValue, wanted) }
      }
      do { try descriptor.sync() } catch {
        // The system reports a failed write once, and its cache would show the next run the right bytes.
        isTemporary = true
        throw error
      }
    }
    try close()
  }

  func rename() throws {
    let source = try writing { try folder() }
    guard let folder = try target.folder(of: file.path, creating: true) else { return }
    guard renameat(source.descriptor.rawValue, path.nameText, folder.descriptor.rawValue, file.path.nameText) == 0
    else {
      let code = errno
      throw code == EISDIR
        ? FileWriter.folderError(file.path, target) : .system("cannot write \(target.path)\(file.path)", code)
    }
    isTemporary = false
  }
}

extension DriveEntry {
  /// These permissions, with all users who can read the file able to run it, or none, if the drive says otherwise.
  func mode(from mode: mode_t) -> mode_t {
    let mode = mode & 0o777
    guard isExecutable != (mode & S_IXUSR != 0) else { return mode }
    return isExecutable ? mode | (mode & 0o444) >> 2 | S_IXUSR : mode & ~0o111
  }
}

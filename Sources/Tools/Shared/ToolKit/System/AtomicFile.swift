import Glibc

/// A file that appears complete or not at all.
///
/// It is written under a temporary name in the same folder, synced, and renamed by ``commit()``. Without a commit it is
/// deleted.
///
/// A symbolic link is followed: the file that it points to is replaced, and the link stays. Devices, FIFOs and sockets
/// cannot be replaced, so they are written to directly.
///
/// A replaced file keeps its permissions, which its owner may have chosen. Files that ``OutputGuard`` protects are not
/// replaced.
public struct AtomicFile: ~Copyable {
  /// The path of the finished file.
  public let path: String
  /// Writes the content of the file.
  public let output: Output
  /// The path until the commit, to read what was flushed; nil for a target that is written to directly.
  public var temporaryPath: String? { temporary }
  private let temporary: String?
  private let target: String
  private var descriptor: Int32
  private var isSynced = false
  private var isCommitted = false

  /// Starts a file that will appear at `path`.
  ///
  /// - Parameters:
  ///   - mode: the permissions, narrowed by the umask; 0o600 for a file that other users must not read.
  ///   - replacing: whether an existing file may be replaced.
  ///   - isSecret: whether a replaced file gets the permissions `mode`, too, instead of keeping its own.
  public init(
    _ path: String, mode: UInt32 = 0o644, replacing: Bool = true, isSecret: Bool = false
  ) throws(ToolError) {
    if !replacing, access(path, F_OK) == 0 {
      throw ToolError(.refused, "\(path) exists already", hint: "remove it first or choose another name")
    }
    let target = try FilePlace.target(of: path)
    let isRegular = try FilePlace.isRegular(target, path)
    try OutputGuard.check(target, path)
    if isRegular { AbandonedFiles.remove(for: target) }
    let temporary = isRegular ? "\(target)\(AbandonedFiles.mark)\(getpid())" : nil
    let flags = isRegular ? O_WRONLY | O_CREAT | O_EXCL : O_WRONLY
    let descriptor = open(temporary ?? target, flags | O_CLOEXEC, mode_t(mode))
    if descriptor < 0 { throw .system("cannot \(isRegular ? "create" : "open") \(path)", errno) }
    if isRegular { flock(descriptor, LOCK_EX | LOCK_NB) }
    if isRegular, !isSecret, let mode = FilePlace.chosenMode(of: target) { fchmod(descriptor, mode) }
    self.path = path
    self.target = target
    self.temporary = temporary
    self.descriptor = descriptor
    output = Output(descriptor: descriptor, name: path)
  }

  deinit {
    guard !isCommitted else { return }
    close(descriptor)
    if let temporary { unlink(temporary) }
  }

  /// Ends ``output``, so that the file can be read back before the commit. A mounted bucket stores it only then.
  package mutating func finishWriting() throws(ToolError) {
    try output.flush()
    guard let temporary else { return }
    if fsync(descriptor) != 0 { throw .system("cannot write \(path)", errno) }
    if close(exchange(&descriptor, with: -1)) != 0 { throw .system("cannot write \(path)", errno) }
    descriptor = open(temporary, O_RDONLY | O_CLOEXEC)
    if descriptor < 0 { throw .system("cannot read \(path)", errno) }
    // A shared lock needs no write access, and also shows that the file is not abandoned.
    flock(descriptor, LOCK_SH | LOCK_NB)
    isSynced = true
  }

  /// Makes the file appear at its path, and syncs it to disk.
  public consuming func commit() throws(ToolError) {
    try output.flush()
    guard let temporary else {
      isCommitted = true
      close(descriptor)
      return
    }
    if !isSynced, fsync(descriptor) != 0 { throw .system("cannot write \(path)", errno) }
    // SMB cannot rename a file that is open.
    if isSynced { close(exchange(&descriptor, with: -1)) }
    if rename(temporary, target) != 0 { throw .system("cannot create \(path)", errno) }
    isCommitted = true
    close(descriptor)
    guard Folder.sync(FilePlace.folder(of: target)) else { throw .system("cannot write \(path)", errno) }
  }
}

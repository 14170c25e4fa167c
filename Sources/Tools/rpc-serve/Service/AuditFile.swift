import Corestore
import Glibc
import SystemPackage

/// The file of `--write-log`. It is opened for each write, so that it can be rotated without a signal.
struct AuditFile {
  let path: String

  /// Appends all of the lines. After a failure, a regular file has none of them, if the system lets it be shortened.
  ///
  /// - Parameter mayBeTorn: whether an earlier attempt may have left a part of a line.
  func append(_ lines: [UInt8], mayBeTorn: Bool = false) throws(Errno) {
    let file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0o600)
    guard file >= 0 else { throw Errno(rawValue: errno) }
    let bytes = mayBeTorn && !lines.isEmpty && !endsWithLine ? [10] + lines : lines
    let failure = Self.write(bytes, to: file)
    // A network share may report a full disk only now.
    let closing = close(file) == 0 ? nil : Errno(rawValue: errno)
    if let error = failure ?? closing { throw error }
  }

  /// Throws if the file could not be opened. It neither opens nor creates the file, which would disturb the reader of a
  /// pipe, or a rotation.
  func checkAccess() throws(Errno) {
    var status = stat()
    if stat(path, &status) == 0 {
      guard status.st_mode & S_IFMT != S_IFDIR else { throw .isDirectory }
      guard access(path, W_OK) == 0 else { throw Errno(rawValue: errno) }
    } else {
      guard errno == ENOENT else { throw Errno(rawValue: errno) }
      let folder = Folder.parent(of: path)
      guard access(folder, W_OK | X_OK) == 0 else { throw Errno(rawValue: errno) }
    }
  }

  private static func write(_ bytes: [UInt8], to file: Int32) -> Errno? {
    let oldSize = lseek(file, 0, SEEK_END)
    var writtenCount = 0
    while writtenCount < bytes.count {
      let count = bytes[writtenCount...].withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
      if count > 0 {
        writtenCount += count
        continue
      }
      let error = count == 0 ? Errno.ioError : Errno(rawValue: errno)
      if error == .interrupted { continue }
      // If another process has appended meanwhile, its lines must stay.
      if writtenCount > 0, lseek(file, 0, SEEK_END) == oldSize + writtenCount { _ = ftruncate(file, oldSize) }
      return error
    }
    return nil
  }

  /// Whether the file is known to be empty, or to end with a whole line.
  private var endsWithLine: Bool {
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return false }
    guard status.st_size > 0 else { return true }
    let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard file >= 0 else { return false }
    defer { close(file) }
    var last: UInt8 = 0
    return pread(file, &last, 1, status.st_size - 1) == 1 && last == 10
  }
}

internal import Glibc

public enum BackupError: Error, Sendable, Equatable {
  case damaged(offset: UInt64, part: String, detail: String)
  /// The archive ends too early, after `offset` bytes.
  case truncated(offset: UInt64, part: String)
  case notABackup(detail: String)
  /// The archive was written by a newer version of this program.
  case newer(found: Int, supported: Int)
  /// The contents of the archive do not match its manifest, or are not a valid store.
  case unsound(detail: String)
  /// A file cannot be read or written.
  case system(path: String, operation: String, code: Int32)

  /// Whether the folder of a restored store is in use.
  package var isTaken: Bool {
    if case .system(_, _, let code) = self { code == EEXIST || code == ENOTEMPTY } else { false }
  }
}

extension BackupError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .damaged(let offset, let part, let detail):
      "the archive is damaged from byte \(offset) on, in \(part): \(detail)"
    case .truncated(let offset, let part): "the archive ends too early, after \(offset) bytes, in \(part)"
    case .notABackup(let detail): "not a backup: \(detail)"
    case .newer(let found, let supported):
      "the archive has format version \(found), but this version of hypertools reads only versions up to \(supported)"
    case .unsound(let detail): "the archived data is damaged: \(detail)"
    case .system(let path, let operation, let code): "cannot \(operation) \(path): error \(code)"
    }
  }
}

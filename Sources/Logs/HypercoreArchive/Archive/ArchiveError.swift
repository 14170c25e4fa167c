public import ByteCoding
internal import HypercoreCrypto

/// Why an archive could not be read or imported.
public enum ArchiveError: Error, Sendable, Equatable {
  /// The length and fork of a log, in the store or in the archive.
  public struct State: Sendable, Equatable {
    /// The number of blocks.
    public var length: UInt64
    /// The number of truncations.
    public var fork: UInt64
  }

  /// The file is not an archive.
  case notAnArchive(detail: String)
  /// The archive was written by a newer version of this program.
  case newer(found: UInt64, supported: UInt64)
  /// The section that begins at byte `offset` is damaged, or its contents do not match the log's signature.
  case damaged(offset: UInt64, part: String, detail: String)
  /// The archive ends too early, after `offset` bytes.
  case truncated(offset: UInt64, part: String)
  /// The store and the archive contain signed blocks of the same log that contradict each other.
  case conflict(key: Fixed32, here: State, archived: State)
  /// The log was truncated either in the store or in the archive, but not in both.
  case otherFork(key: Fixed32, here: State, archived: State)
  /// The archive lacks blocks at the end of the log in the store, so it is unclear whether it continues that log.
  case unclear(key: Fixed32, here: State, archived: State)
  /// A file cannot be read.
  case system(path: String, operation: String, code: Int32)
}

extension ArchiveError: CustomStringConvertible {
  /// The error as one line of text for people.
  public var description: String {
    switch self {
    case .notAnArchive(let detail): "not an archive of logs: \(detail)"
    case .newer(let found, let supported):
      "the archive has format version \(found), but this version of hypertools reads only versions up to \(supported)"
    case .damaged(let offset, let part, let detail):
      "the archive is damaged from byte \(offset) on, in \(part): \(detail)"
    case .truncated(let offset, let part): "the archive ends too early, after \(offset) bytes, in \(part)"
    case .conflict(let key, let here, let archived):
      "the log \(KeyIdentifier.encode(key)) is forked: the copy in this store (\(here.length) blocks) and the "
        + "copy in the archive (\(archived.length) blocks) are both signed, but contradict each other"
    case .otherFork(let key, let here, let archived):
      "this store and the archive have different histories of the log \(KeyIdentifier.encode(key)), "
        + "because the log was truncated: the store has \(here.length) blocks (fork \(here.fork)), and "
        + "the archive has \(archived.length) blocks (fork \(archived.fork))"
    case .unclear(let key, let here, let archived):
      "cannot check that the archived copy of the log \(KeyIdentifier.encode(key)) matches "
        + "the copy in this store: the archive lacks blocks between length \(here.length) (in "
        + "this store) and length \(archived.length) (in the archive)"
    case .system(let path, let operation, let code): "cannot \(operation) \(path): error \(code)"
    }
  }

  init(_ failure: FrameError, in part: String) {
    switch failure {
    case .notCompressed: self = .notAnArchive(detail: "\(failure)")
    case .damaged(let offset, let detail): self = .damaged(offset: offset, part: part, detail: detail)
    case .truncated(let offset): self = .truncated(offset: offset, part: part)
    }
  }
}

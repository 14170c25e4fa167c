public import ByteCoding

/// The reason why a store could not be opened, read or written. Every message says what to do next.
public enum StoreError: Error, Sendable, Equatable {
  /// There is no store at the path, and the options forbid creating one.
  case missing(path: String)
  /// A newer version of this program has written the store.
  case newerSchema(path: String, found: Int, supported: Int)
  /// The file is not a store, or one of its pages is damaged.
  case corrupt(path: String, detail: String)
  /// The disk is full. The transaction was rolled back.
  case diskFull(path: String)
  /// The user may not write the directory or one of its files, or the store was opened for reading only.
  case readOnly(path: String, detail: String)
  /// Another process held the write lock for longer than the time-out.
  case busy(path: String, timeoutMilliseconds: Int)
  /// Any other failure of the file system or of SQLite.
  case system(path: String, operation: String, detail: String)
  /// The store belongs to another primary key than the given one.
  case otherPrimaryKey(path: String)
  /// The primary key or a secret key is missing, for example in a restored backup.
  case secretsMissing(path: String)
  /// No core is stored under the discovery key.
  case unknownCore(discoveryKey: Fixed32)
  /// The queue was closed before it took the job.
  case closed
  /// No name, key, manifest or key pair was given.
  case noSelector
}

extension StoreError {
  /// The kind of an error. Tools map it to their exit status.
  public enum Category: Sendable {
    /// Trying again may help.
    case temporary
    /// The data is damaged.
    case integrity
    /// The requested object does not exist.
    case notFound
    /// This program is too old for the data.
    case incompatible
    /// The disk or the permissions are the cause.
    case localIO
    /// The request is not allowed.
    case refused
  }

  /// The kind of this error.
  public var category: Category {
    switch self {
    case .busy, .closed: .temporary
    case .corrupt: .integrity
    case .newerSchema: .incompatible
    case .missing, .diskFull, .readOnly, .system: .localIO
    case .otherPrimaryKey, .secretsMissing, .noSelector: .refused
    case .unknownCore: .notFound
    }
  }
}

extension StoreError: CustomStringConvertible {
  /// One line for people: what happened, where, and what to do.
  public var description: String { remedy.map { "\(problem); \($0)" } ?? problem }

  /// What happened, and where.
  public var problem: String { texts.problem }
  /// What to do, as far as the error tells.
  public var remedy: String? { texts.remedy }

  private var texts: (problem: String, remedy: String?) {
    switch self {
    case .missing(let path): ("no store at \(path)", "create the store first, or check the path")
    case .newerSchema(let path, let found, let supported):
      (
        "\(path) has format version \(found), but this version of hypertools reads only versions up to \(supported)",
        "upgrade hypertools"
      )
    case .corrupt(let path, let detail):
      ("\(path) is damaged (\(detail))", "restore a backup, or fetch the logs again from other peers")
    case .diskFull(let path):
      ("no space left for \(path)", "nothing was written, so free some space and try again")
    case .readOnly(let path, let detail):
      ("\(path) cannot be written (\(detail))", "check the permissions of the directory and its files")
    case .busy(let path, let timeout):
      ("\(path) was locked by another process for \(timeout) ms", "try again, or look for a stuck process")
    case .system(let path, let operation, let detail): ("cannot \(operation) \(path): \(detail)", nil)
    case .otherPrimaryKey(let path):
      (
        "the store \(path) was created with a different primary key (the "
          + "secret from which the keys of its logs are derived)",
        "open the store without giving a primary key, or choose another directory"
      )
    case .secretsMissing(let path):
      ("\(path) is missing", "restore the secrets of this store; its own logs cannot be written without them")
    case .unknownCore(let discoveryKey): ("no log is stored under the discovery key \(discoveryKey)", nil)
    case .closed: ("the store is closing", "nothing was written")
    case .noSelector: ("opening a log requires its name, key, discovery key, manifest or key pair", nil)
    }
  }
}

internal import Corestore
internal import Pipelines

/// Hashes the blocks of a snapshot on a separate thread.
final class SnapshotAudit {
  private let thread: ReadAhead<[LogAudit]>
  private var result: [LogAudit]?

  /// - Parameter directory: the folder of the snapshot, which must not change.
  init(_ directory: String) {
    var isDone = false
    thread = ReadAhead {
      defer { isDone = true }
      return isDone ? nil : try StoreInspection.audit(directory)
    }
  }

  /// Waits for the result: the logs and drafts with errors.
  func damage() throws -> [LogAudit] {
    if let result { return result }
    let found = try thread.next() ?? []
    result = found
    return found
  }
}

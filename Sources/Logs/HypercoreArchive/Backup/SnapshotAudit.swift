internal import Corestore
internal import Pipelines

/// Hashes the blocks of a snapshot on a separate thread.
final class SnapshotAudit {
  private let thread: ReadAhead<[LogAudit]>
  private var result: [LogAudit]?

  /// - Parameters:
  ///   - directory: the folder of the snapshot, which must not change.
  ///   - known: the damage that was found when the snapshot was made.
  init(_ directory: String, known: [LogAudit]) {
    var isDone = false
    thread = ReadAhead {
      defer { isDone = true }
      return isDone ? nil : try known + StoreInspection.audit(directory)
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

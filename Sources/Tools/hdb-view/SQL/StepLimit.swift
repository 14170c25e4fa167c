import CSQLite

/// Counts the steps of SQLite's programs on a connection, and can stop a later statement that takes far more of them.
final class StepLimit {
  /// SQLite reports each time that it has taken this many steps.
  private static let stride: Int32 = 1_000
  private var steps = 0
  private var limit = Int.max
  private let connection: SQLConnection

  var isExceeded: Bool { steps > limit }

  init(_ connection: SQLConnection) {
    self.connection = connection
    sqlite3_progress_handler(
      connection.handle, Self.stride,
      { context in
        let counter = Unmanaged<StepLimit>.fromOpaque(context!).takeUnretainedValue()
        counter.steps += Int(StepLimit.stride)
        return counter.isExceeded ? 1 : 0
      }, Unmanaged.passUnretained(self).toOpaque())
  }

  deinit { sqlite3_progress_handler(connection.handle, 0, nil, nil) }

  /// From now on, a statement fails after ten times the steps so far, plus ten million.
  func enforce() { (steps, limit) = (0, 10 * steps + 10_000_000) }
}

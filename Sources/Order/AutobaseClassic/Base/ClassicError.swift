public import ByteCoding

/// An error of a classic base.
public enum ClassicError: Error, Hashable, Sendable {
  /// A required entry is missing: its block is not stored, or it lies beyond the known length of its input. Fetch it,
  /// then try again.
  case unavailable(key: Fixed32, seq: UInt64, length: UInt64)
  /// A block is not valid in its log's format.
  case malformed(key: Fixed32, seq: UInt64, reason: String)
  /// The first block has no known format.
  case unknownFormat(key: Fixed32)
  /// The input was truncated during a read. Open a new stream.
  case truncated(key: Fixed32)
  /// The newest entries of these inputs depend on each other in a circle, which no honest writer makes.
  case cycle(keys: [Fixed32])
  /// The log is not an input of the base.
  case notAnInput(Fixed32)
  /// No log to append to was given and there is no local input, or the log cannot be written.
  case notWritable(Fixed32?)
  /// `start` was called a second time.
  case alreadyStarted
  /// Another change of inputs or outputs was committed since this one was begun. Begin it again.
  case batchOutOfDate
  /// The base is closed.
  case closed
}

extension ClassicError: CustomStringConvertible {
  /// The error as one line of text for people.
  public var description: String {
    switch self {
    case .unavailable(let key, let seq, let length):
      "log entry \(seq) of input \(key) is not available; the known length of that input is \(length)"
    case .malformed(let key, let seq, let reason): "block \(seq) of the log \(key) is not a valid log entry: \(reason)"
    case .unknownFormat(let key):
      "the first block of the log \(key) is not a log entry of either the classic or the current Autobase"
    case .truncated(let key): "input \(key) was truncated while it was being read: open a new stream"
    case .cycle(let keys):
      "the newest log entries of these inputs depend on each other in a cycle: "
        + keys.map(\.description).joined(separator: ", ")
    case .notAnInput(let key): "\(key) is not an input of the base"
    case .notWritable(let key):
      key.map { "cannot append to input \($0), because that log is read-only here" }
        ?? "the base has no local input, so you must specify the input to append to"
    case .alreadyStarted: "the base has already been started"
    case .batchOutOfDate: "the inputs or outputs of the base have changed since this batch began: start the batch again"
    case .closed: "the base is closed"
    }
  }
}

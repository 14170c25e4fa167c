public import ByteCoding

/// An error in reading, writing or updating a view.
public enum ViewError: Error, Equatable, Sendable {
  /// `append` was called outside of an apply call. The inputs determine the contents of a view: append to one of them.
  case appendOutsideApply
  /// Truncating a view is not allowed. Only an update does that, when the order of the entries changes.
  case truncationOfView
  /// The entries of input `key` around `sequence` are not a complete batch in the order, so the apply function cannot
  /// be called with it. Fetch the rest of the batch and update again.
  case incompleteBatch(key: Fixed32, sequence: UInt64)
  /// The local output is also an input, or contains something other than a view. It was not changed. Use an empty log,
  /// or one that contains a view.
  case notAnOutput(key: Fixed32)
  /// Another writer changed the local output during every attempt to update it. Let only one process update it.
  case outputChanged(key: Fixed32)
  /// The base of the view no longer exists.
  case baseClosed
}

extension ViewError: CustomStringConvertible {
  /// The error as one line of text for people.
  public var description: String {
    switch self {
    case .appendOutsideApply:
      "a view can only be appended to inside the apply function; append to an input of the base instead"
    case .truncationOfView: "a view cannot be truncated directly; only an update of the view truncates it"
    case .incompleteBatch(let key, let sequence):
      "the batch that contains log entry \(sequence) of input \(key) is "
        + "incomplete; fetch the rest of the batch and update again"
    case .notAnOutput(let key):
      "cannot store the view in the log \(key), because that log is an input or contains other data; "
        + "as the local output, use an empty log or a log that already holds a view"
    case .outputChanged(let key):
      "another process is writing to the local output \(key); only one process at a time may update it"
    case .baseClosed:
      "the base of this view no longer exists; keep a reference to the base for as long as you use the view"
    }
  }
}

/// The apply function threw. The blocks of this call are dropped, those of earlier calls are kept, and the next update
/// begins with the same batch.
public struct ApplyError: Error, CustomStringConvertible {
  /// The input whose batch was applied.
  public var change: Fixed32
  /// The sequence number of the batch's last entry.
  public var sequence: UInt64
  /// The error that the apply function threw.
  public var underlying: any Error

  public init(change: Fixed32, sequence: UInt64, underlying: any Error) {
    self.change = change
    self.sequence = sequence
    self.underlying = underlying
  }

  /// The error as one line of text for people.
  public var description: String { "apply failed at log entry \(sequence) of input \(change): \(underlying)" }
}

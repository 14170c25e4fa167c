/// The reason why an operation on a log was refused.
///
/// ``description`` uses the error code and wording of the reference where it has the same error.
public enum SessionError: Error, Equatable, Sendable {
  /// The session may not append, or there is no key pair to sign with.
  case notWritable
  /// The session may not truncate, or there is no key pair to sign with.
  case notTruncatable
  /// The session is closed. The text names the refused operation.
  case closed(String)
  /// A closed session cannot open another one.
  case noSessionOnClosedCore
  /// A block is larger than ``Hypercore/maximumBlockSize``.
  case blockTooLarge(size: Int)
  /// No log can have this block index.
  case invalidBlockIndex
  /// No log can have this byte offset.
  case invalidSeek
  /// Only drafts can be checked out, and this state has no name.
  case checkoutWithoutName
  /// The length to check out lies beyond the end of the log, or inside its prologue.
  case invalidCheckout(length: UInt64, limit: UInt64)
  /// The session to commit is not a draft of this core's default state.
  case notADraft
  /// The signature is not valid for the tree of the new head.
  case invalidSignature
  /// The block was truncated after the snapshot was taken, and the snapshot has no copy.
  case snapshotNotAvailable(index: UInt64)
  /// No core is stored under the key.
  case storageEmpty
  /// Another core is stored in this place, or the manifest belongs to another core.
  case storageConflict(String)
  /// Two conflicting signatures were found for this core, so it accepts no more data.
  case frozen
  /// A write transaction cannot begin inside a read transaction.
  case writeInsideRead
  /// An inner transaction failed after it had changed something, so the whole transaction was rolled back.
  case transactionFailed
  /// The log changed outside the atom after the atom had first changed it.
  case atomConflict(length: UInt64, fork: UInt64, foundLength: UInt64, foundFork: UInt64)
  /// The stored head and the stored tree contradict each other.
  case corrupt(String)
}

extension SessionError {
  /// The error code of the reference.
  public var code: String {
    switch self {
    case .notWritable, .notTruncatable: "SESSION_NOT_WRITABLE"
    case .closed, .noSessionOnClosedCore: "SESSION_CLOSED"
    case .blockTooLarge: "BAD_ARGUMENT"
    case .writeInsideRead, .transactionFailed, .atomConflict:
      "INVALID_OPERATION"
    case .invalidBlockIndex, .invalidSeek, .checkoutWithoutName, .invalidCheckout, .notADraft: "ERR_ASSERTION"
    case .invalidSignature, .frozen: "INVALID_SIGNATURE"
    case .snapshotNotAvailable: "SNAPSHOT_NOT_AVAILABLE"
    case .storageEmpty: "STORAGE_EMPTY"
    case .storageConflict: "STORAGE_CONFLICT"
    case .corrupt: "INVALID_CHECKSUM"
    }
  }
}

extension SessionError: CustomStringConvertible {
  /// The error code and a one-line message.
  public var description: String { code + ": " + reason }

  private var reason: String {
    switch self {
    case .notWritable: "cannot append to a readonly core"
    case .notTruncatable: "cannot append to a non-writable core"
    case .closed(let operation): "cannot \(operation) on a closed session"
    case .noSessionOnClosedCore: "Cannot make sessions on a closing core"
    case .blockTooLarge: "Appended block exceeds the maximum suggested block size"
    case .invalidBlockIndex: "block index is invalid"
    case .invalidSeek: "seek is invalid"
    case .checkoutWithoutName: "Checkouts are only supported on atoms or named sessions"
    case .invalidCheckout(let length, let limit): "Cannot check out length \(length), the limit is \(limit)"
    case .notADraft: "Can only commit into the default session from one of its drafts"
    case .invalidSignature: "Signature is not valid over committed tree"
    case .snapshotNotAvailable(let index):
      "Block \(index) is no longer available, because the log was truncated after this snapshot was taken"
    case .storageEmpty: "No Hypercore is stored here"
    case .storageConflict(let text): text
    case .frozen: "Two conflicting signatures exist for this log"
    case .writeInsideRead: "A write transaction cannot start inside a read transaction"
    case .transactionFailed: "A part of the transaction failed, so the whole transaction was rolled back"
    case .atomConflict(let length, let fork, let foundLength, let foundFork):
      "Another write changed the log during an atomic write: the log had length \(length) "
        + "(fork \(fork)), and now has length \(foundLength) (fork \(foundFork))"
    case .corrupt(let text): text
    }
  }
}

/// Why a bee could not be read or written.
public enum BeeError: Error, Equatable, Sendable {
  /// A block is not a valid node or header, or a node breaks a rule of the tree.
  case invalidBlock(sequence: UInt64, reason: String)
  /// The instance or its log is read-only.
  case readOnly
  /// The log was appended to or truncated while a batch or iterator was open. Start again with a new one.
  case logChanged(expectedLength: UInt64, foundLength: UInt64, expectedEpoch: UInt64, foundEpoch: UInt64)
  /// A batch was used after ``Batch/flush()`` or ``Batch/close()``.
  case batchClosed
  /// A history cannot be both live and reversed.
  case liveReverse
  /// Subs, checkouts and snapshots cannot be watched.
  case watchNeedsMainInstance
  /// The bytes of a key or value are not valid for its codec.
  case invalidCodedBytes(String)
}

extension BeeError: CustomStringConvertible {
  /// The error as one line of text for people, with the wording of the reference implementation where it has one.
  public var description: String {
    switch self {
    case .invalidBlock(let sequence, let reason): "Decoded message is not valid: block \(sequence): \(reason)"
    case .readOnly: "Hyperbee is marked as read-only"
    case .logChanged(let expectedLength, let foundLength, let expectedEpoch, let foundEpoch):
      "The log was appended to or truncated while a batch or iterator was open (its length was "
        + "\(expectedLength) and is now \(foundLength); its epoch was \(expectedEpoch) and is now \(foundEpoch))"
    case .batchClosed: "Batch is closed"
    case .liveReverse: "Cannot have both live and reverse enabled"
    case .watchNeedsMainInstance: "Can only watch the main bee instance"
    case .invalidCodedBytes(let codec): "Bytes are not valid \(codec)"
    }
  }
}

public import ByteCoding

/// Changes of the inputs and outputs of a base that take effect together.
///
/// If two batches are begun before either is committed, only the first to be committed succeeds.
public final class MemberBatch {
  private let base: ClassicAutobase
  private let version: UInt64
  private var changes: [Change] = []

  enum Change {
    case addInput(any CausalLog)
    case removeInput(Fixed32)
    case freezeInput(Fixed32, length: UInt64)
    case thawInput(Fixed32)
    case addOutput(any CausalLog)
    case removeOutput(Fixed32)
  }

  init(_ base: ClassicAutobase) {
    self.base = base
    version = base.memberVersion
  }

  /// Adds an input. Does nothing if the log already is one.
  public func addInput(_ log: any CausalLog) { changes.append(.addInput(log)) }
  /// Removes an input with all its entries. Does nothing if there is none with this key.
  public func removeInput(_ key: Fixed32) { changes.append(.removeInput(key)) }
  /// Uses only the first `length` entries of an input, and ignores all others, old and new.
  public func freezeInput(_ key: Fixed32, at length: UInt64) { changes.append(.freezeInput(key, length: length)) }
  /// Uses all entries of a frozen input again.
  public func thawInput(_ key: Fixed32) { changes.append(.thawInput(key)) }
  /// Adds an output. Does nothing if the log already is one.
  public func addOutput(_ log: any CausalLog) { changes.append(.addOutput(log)) }
  /// Removes an output. Does nothing if there is none with this key.
  public func removeOutput(_ key: Fixed32) { changes.append(.removeOutput(key)) }

  /// Makes all changes, in the order of the calls.
  ///
  /// - Throws: ``ClassicError/batchOutOfDate`` when this batch, or another change since it was begun, was already
  ///   committed; ``ClassicError/notAnInput(_:)`` when a log to freeze is not an input. Nothing is changed then.
  public func commit() throws { try base.commit(changes, begunAt: version) }
}

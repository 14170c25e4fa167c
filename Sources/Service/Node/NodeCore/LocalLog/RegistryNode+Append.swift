import Autobase
import ByteCoding
import Definitions
import Hypercore
import Registry

/// Appends on behalf of a named ``LogState/Origin``. The ``LogGate`` would refuse the same entries; these methods ask first, so
/// that a refusal names its exact cause, and a repair can end a recovery.
extension RegistryNode {
  /// Appends and applies operations as one atomic batch.
  ///
  /// - Parameter notes: one for each operation; nil if no caller waits.
  /// - Returns: the new length of the node's log.
  /// - Throws: ``AppendRefusal`` or a more exact cause, unless ``decision(for:)`` is to append.
  @discardableResult
  package func append(
    _ operations: [FeatureGate.Admitted], notes: [WriteNote]? = nil, as origin: LogState.Origin
  ) throws -> UInt64 {
    if !operations.isEmpty { try requirePermission(for: origin) }
    // Entries of a member that its removal has not seen do not count, so the rest of a backlog must come first.
    let removesMember = operations.contains { if case .removeWriter = $0.operation { true } else { false } }
    if removesMember { try base.orderAll() }
    let values = try operations.map { try $0.operation.encoded() }
    if operations.contains(where: \.operation.isAwaited) { hasAwaitedAppend = true }
    let trailers = values.indices.map { base.info.members > 1 ? (notes?[$0] ?? WriteNote()).encoded() : [] }
    return try logGate.appending(as: origin) { try base.append(values, trailers: trailers) }
  }

  /// Appends an entry that has only a note. Such an entry is a vote to all members, so it needs no ``FeatureGate``.
  package func append(_ note: WriteNote) throws {
    try requirePermission(for: .housekeeping)
    try logGate.appending(as: .housekeeping) { _ = try base.append([nil], trailers: [note.encoded()]) }
  }

  /// Appends an entry without a value, whether or not a vote is due.
  package func appendVote(as origin: LogState.Origin) throws {
    try requirePermission(for: origin)
    _ = try logGate.appending(as: origin) { try base.appendAck() }
  }

  /// Why a node whose base is not writable refuses a change.
  package var unwritable: any Error {
    [.recovering, .frozen, .refused].contains(logState) ? AppendRefusal(state: logState) : AutobaseError.notWritable
  }

  private func requirePermission(for origin: LogState.Origin) throws {
    let state = logState
    guard logGate.decision(for: origin, in: state) == .append else {
      throw try state == .joining ? causeOfJoining() : AppendRefusal(state: state)
    }
    guard state == .recovering else { return }
    assert(origin == .repair, "Only the operator can end a recovery without peers")
    guard mayEndRecovery, try base.endRecovery() else { throw AppendRefusal(state: state) }
  }

  private func causeOfJoining() throws -> any Error {
    if try DivergenceReport(self).hasDiverged { return AutobaseError.notWritable }
    if let name = records.programs(missingIn: application.programs?.list).first {
      return CannotApply.program(
        "the node cannot vote or write until its store has the file "
          + "programs/\(name) (\(records.advice(forMissing: [name])))")
    }
    return RegistryFailure.missingBlock(
      "The node is still downloading or checking the view, and can vote only after that")
  }
}

extension DatabaseOperation {
  /// Whether the operation has its effect only once it is signed, or is a step of a procedure that waits for that.
  fileprivate var isAwaited: Bool {
    switch self {
    case .change, .write, .edit, .mergeEdit, .program, .once, .resolve, .rewrite, .eraseReplies, .forgetRefusals: false
    case .addWriter, .addPlainWriter, .removeWriter, .replaceIndexers: true
    case .setSchema, .extend, .drop, .reindex, .model, .configure: true
    }
  }
}

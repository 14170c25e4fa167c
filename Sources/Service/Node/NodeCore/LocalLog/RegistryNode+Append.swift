import Autobase
import Definitions
import Hypercore
import Registry

/// The ways into a node's own log. Each asks the table of ``LogState``. The votes on which the base decides by itself ask it
/// through `Autobase.permitsVotes`.
extension RegistryNode {
  package var logState: LogState {
    if isRefusedClone { return .refused }
    if base.local?.hasConflict == true { return .frozen }
    if base.isRecovering { return .recovering }
    if base.withholdsFirstNode { return .joining }
    return isUnconfirmed ? .unconfirmed : .active
  }

  package func decision(for origin: LogState.Origin) -> LogState.Decision {
    logState.decision(for: origin, hasWaited: hasWaitedForPeers)
  }

  /// Whether calls that write must be suspended. It costs nothing once the node's first seconds are over.
  package var holdsCallers: Bool { !hasWaitedForPeers && decision(for: .caller) == .wait }

  /// Appends and applies operations as one atomic batch.
  ///
  /// - Returns: the new length of the node's log.
  /// - Throws: ``AppendRefusal`` or a more exact cause, unless ``decision(for:)`` is to append.
  @discardableResult
  package func append(_ operations: [FeatureGate.Admitted], as origin: LogState.Origin) throws -> UInt64 {
    if !operations.isEmpty { try requirePermission(for: origin) }
    // Entries of a member that its removal has not seen do not count, so the rest of a backlog must come first.
    if operations.contains(where: { if case .removeWriter = $0.operation { true } else { false } }) {
      try base.orderAll()
    }
    return try base.append(operations.map { try $0.operation.encoded() })
  }

  /// Appends an entry without a value, whether or not a vote is due.
  package func appendVote(as origin: LogState.Origin) throws {
    try requirePermission(for: origin)
    try base.appendAck()
  }

  /// Why a node whose base is not writable refuses a change.
  package var unwritable: any Error {
    [.recovering, .frozen, .refused].contains(logState) ? AppendRefusal(state: logState) : AutobaseError.notWritable
  }

  private func requirePermission(for origin: LogState.Origin) throws {
    let state = logState
    guard state.decision(for: origin, hasWaited: hasWaitedForPeers) == .append else {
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
        "the node gets its vote, and writes, only once it has programs/\(name) (\(records.advice(forMissing: [name])))")
    }
    return RegistryFailure.missingBlock(
      "The node is still fetching or checking the view, and gets its vote only after that")
  }
}

import Autobase
import Hyperbee
import Hypercore
import Registry

/// The state that a long read keeps to: over the time slices of one call, or over the calls for the pages of one list.
extension RegistryService {
  /// The length of a state with all writes that the node had stored when a call came.
  ///
  /// A reordering can replace an unsigned state, but not a signed one. So the call waits a moment for the signatures, and
  /// gets the node's newest state only if they do not come.
  package func lastingLength(for state: CallState?) throws -> UInt64 {
    let view = try node.base.view(RegistryView.name)
    guard let state, view.signedLength < view.length else { return view.length }
    let isSigned = try? state.isSigned(by: node)
    if isSigned == false, quorum?.isLost == false, !exchange(&state.hasAwaitedLastingState, with: true) {
      throw Wait.lastingState
    }
    return isSigned == true ? view.signedLength : view.length
  }

  /// The records for a query without `at`. A query that has yielded continues in the state in which it began, and starts
  /// over if a reordering or a compaction has removed that state.
  func records(for call: Call) throws -> DatabaseView {
    guard let state = call.state, let begun = state.queriedState else { return try records(call.shownConsistency) }
    let source = try ChangeSource(node)
    if state.executor != nil, begun.length <= source.log.length, !source.cut.lacks(stateAt: begun.length),
      try source.state(at: begun.length) == begun
    {
      return try node.records.signed(begun.length)
    }
    state.executor = nil
    guard call.shownConsistency == .local else { return try records(call.shownConsistency) }
    return try node.records.signed(lastingLength(for: state))
  }

  /// Notes the state of a query that is about to yield for the first time.
  func keep(_ records: DatabaseView, for state: CallState) throws {
    let source = try ChangeSource(node)
    state.queriedState = try source.state(at: min(records.bee.version, source.log.length))
  }
}

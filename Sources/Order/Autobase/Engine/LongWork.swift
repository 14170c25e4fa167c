import ByteCoding

/// A step that would apply or sign so many nodes that the base's thread could do nothing else for seconds.
///
/// Such a step cannot be stored in parts: readers would miss the writes that are undone and not applied again yet. So another
/// instance of the base takes it in one transaction, as another process might, while this one shows the state before.
package struct LongWork: Error, @unchecked Sendable {
  /// The signed state to move to first.
  var move: FastForward?
  /// Whether the step may need a new node or signature of the local writer. A vote serves as that, and needs no caller.
  var votes = false
  /// The signers, with what they have told ahead of their logs.
  var sources: [CheckpointSource] = []
  var limits: [Fixed32: Int] = [:]

  package struct Result: @unchecked Sendable { let tip: AppliedTip }
}

/// What the running step appends to the local log. Any later round of that step may be due only to this.
enum LocalCause {
  case none
  /// Any entry of an indexer. A worker can append a vote instead.
  case vote
  /// A value that has changed the members. A worker lacks it and would find nothing to do, so the step is not delegated.
  case memberChange
}

extension Autobase {
  /// Whether a base leaves long steps to another one.
  package enum Delegation {
    case never
    /// A step that would apply more nodes than this throws ``LongWork``.
    case above(Int)
    /// One has, and so does every step until ``Autobase/resume(after:)``.
    case waiting(LongWork)
  }

  /// - Throws: ``LongWork`` if so many nodes are too many.
  func delegate(nodeCount: Int, _ work: LongWork = LongWork()) throws(LongWork) {
    if case .above(let limit) = delegation, nodeCount > limit, localCause != .memberChange {
      var work = work
      work.limits = intake.limits
      if localCause == .vote { work.votes = true }
      delegation = .waiting(work)
      isPassive = true
    }
    if case .waiting(let work) = delegation { throw work }
  }

  /// For a step that must follow at once, since readers would otherwise miss what was undone.
  func withoutDelegation(_ body: () throws -> Void) rethrows {
    let before = exchange(&delegation, with: .never)
    defer { delegation = before }
    try body()
  }

  /// Does what another instance of this base has left.
  ///
  /// - Returns: nil if it has found nothing to do.
  package func perform(_ work: LongWork) throws -> LongWork.Result? {
    let before = changeCount
    intake.limits = work.limits
    try storage.write(isRelaxed: !work.votes) {
      if let target = work.move { try move(to: target) }
      try change(isRelaxed: true) {
        for source in work.sources { source.told.map { signatures.hear($0, from: source.key) } }
        // The gate may let a caller append and still hold back votes. The instance that has that caller then takes the step.
        if work.votes, permitsVotes { try enqueueAck() }
        try advanceUntilIdle()
      }
    }
    return changeCount == before ? nil : LongWork.Result(tip: tip)
  }

  /// Ends the wait. The base takes all steps itself until ``delegation`` is set again.
  ///
  /// - Parameter result: nil if the work is not done.
  package func resume(after result: LongWork.Result?) {
    guard case .waiting(let work) = delegation else { return }
    delegation = .never
    isPassive = false
    lifeCycle = .stale
    delegatedTip = result?.tip
    changeCount += 1
    guard let move = work.move else { return }
    if result == nil { fastForwardState.running = move } else { didMove() }
  }
}

import Autobase
import JSON
import Registry

/// Enforces the ``CallOptions`` of a call: a retried write is applied once, and no final answer comes from a stale state.
struct ConsistencyGuard {
  let service: RegistryService
  let call: RegistryService.Call

  private var options: CallOptions { call.options }

  /// Whether the caller takes an answer for final, so that the node must not give it from a stale state.
  var needsFinalAnswer: Bool { options.consistency == .settled || options.consistency == .current }

  /// Refuses options that have no meaning for the method.
  func check(_ need: RegistryRights.Need) throws(RegistryFailure) {
    guard options != CallOptions() else { return }
    if need != .read, ![.local, .settled, .current].contains(options.consistency) {
      throw .refused("\(call.method) is a write, and a consistency can be chosen only for a read", .badRequest)
    }
    if options.countsOnce, need != .write || NodeMethod(rawValue: call.method) == .useInvitation {
      throw .refused("\(call.method) changes no records, so it cannot have an idempotency key", .badRequest)
    }
  }

  // MARK: Writes

  /// Adds the operations of the call to a batch, and returns the reply.
  ///
  /// A refusal, or a write that changes nothing, leaves no log entry for the indexers to sign. If the caller needs a final
  /// answer, such an answer is therefore checked against the fresh, signed records.
  func write(_ operations: MethodHandler.Operations, _ grant: Grant, to batch: inout WriteBatch) throws -> [UInt8] {
    do { return try decide(operations, grant, &batch) } catch let undecided as WriteBatch.Undecided {
      call.state?.undecided = undecided.ticket
      call.state?.expectsRefusal = undecided.isRefusedHere
      if options.hasMarkedReply, let ticket = undecided.ticket {
        call.state?.standing = .unconfirmed
        return Expectation(ticket, isRefused: undecided.isRefusedHere, isReplay: call.state?.hasStored == false).json
          .utf8()
      }
      // Callers of `rename-entry` show no ticket, and would take it for a success.
      guard let ticket = undecided.ticket, !(undecided.isRefusedHere && batch.context.isOfEntry) else {
        throw Wait.signature(isStored: true).failure
      }
      guard options.asksForExpectation else { return ticket.json.utf8() }
      let isReplay = call.state?.hasStored == false
      return Expectation(ticket, isRefused: undecided.isRefusedHere, isReplay: isReplay).json.utf8()
    }
  }

  /// Whether a write with an id is answered with its ticket: its caller does not insist on signatures, and no majority signs.
  var givesUpOnOutcome: Bool {
    call.mayDoWithoutSignature && (call.state?.hasGivenUpOnOutcome == true || service.quorum?.isLost == true)
  }

  private func decide(
    _ operations: MethodHandler.Operations, _ grant: Grant, _ batch: inout WriteBatch
  ) throws -> [UInt8] {
    guard let answer = try attempt(operations, grant, &batch) else { return try reply(forAdded: batch.context) }
    if batch.context.isRepeat {
      if case .failure(let failure) = answer { throw call.state?.ownRefusal ?? failure }
      return Decision(isReplay: call.state?.isReplay == true, reply: batch.context.reply).bytes
    }
    var final = answer
    // A caller without options cannot be told "accepted", so it gets the answer of the node's own records.
    let isConfirmed = try confirm()
    if needsFinalAnswer, options.isStated {
      guard isConfirmed else { return try storeUndecided(operations, grant, &batch) }
      if !batch.isSigned {
        var trial = WriteBatch(service, isReadingOnly: false, trying: try service.records(.signed))
        guard let signed = try attempt(operations, grant, &trial) else {
          // The answer rests on unsigned writes. Later writes would overtake a call that waits for their signatures.
          if options.keepsOrder { return try storeUndecided(operations, grant, &batch) }
          throw untilSigned(isStored: false)
        }
        final = signed
      }
    }
    guard case .failure(let failure) = final else { return [] }
    throw try batch.noteRefusal() ? untilDecided(failure) : failure
  }

  /// The reply of a call that has added its operations. ``StoredWriteAnswers`` completes that of a `current` call.
  private func reply(forAdded context: WriteBatch.CallContext) throws -> [UInt8] {
    if options.hasMarkedReply, let place = context.place {
      call.state?.placedWrite = StoredWriteAnswers.Write(
        ticket: place, mayBeRefused: context.ticket != nil || context.isLeftToOrder,
        isRefusedHere: context.isLeftToOrder)
      return []
    }
    if context.isLeftToOrder { throw untilDecided(nil) }
    return context.ticket?.json.utf8() ?? []
  }

  /// Stores a write that the node's own records refuse or need not apply, since those records may be out of date.
  private func storeUndecided(
    _ operations: MethodHandler.Operations, _ grant: Grant, _ batch: inout WriteBatch
  ) throws -> [UInt8] {
    switch try attempt(operations, grant, &batch, mustStore: true) {
    case nil: break
    case .success: return []
    case .failure(let failure):
      guard try batch.noteRefusal() else {
        throw RegistryFailure.refused(
          "Nothing was stored: this node's own records refuse the write (\(failure)), but a majority of the "
            + "indexers has not confirmed that those records are current", .noMajority)
      }
      batch.context.isLeftToOrder = true
    }
    return try reply(forAdded: batch.context)
  }

  /// - Returns: nil if the call has added an operation, or else its answer, which depends on the records.
  private func attempt(
    _ operations: MethodHandler.Operations, _ grant: Grant, _ batch: inout WriteBatch, mustStore: Bool = false
  ) throws -> Result<Void, RegistryFailure>? {
    batch.context = WriteBatch.CallContext(
      grant, notes: service.notesNames ? call.state : nil, consistency: options == CallOptions() ? nil : self)
    (batch.context.state, batch.context.mustStore) = (call.state, mustStore)
    batch.context.prefersRecords = call.prefersRecords
    if batch.expectsSignatures { batch.context.call = call }
    do {
      if let condition = call.condition { try condition.check(batch.entry(condition.name)) }
      try operations(&batch, call.value)
      try batch.end()
    } catch  where error is RegistryFailure || error is WriteRefusal {
      let failure = RegistryFailure(error)
      guard FailureCode(failure.code)?.dependsOnRecords == true else { throw error }
      return .failure(failure)
    }
    return batch.context.hasAdded ? nil : .success(())
  }

  /// The ids under which an earlier attempt may have stored the write. A new write gets the first one.
  ///
  /// Stores from before 0.3.0 have their writes only under the caller's own id.
  func ids(of request: WriteRequest) throws -> [WriteID] {
    [try options.key?.id(of: request), options.id].compactMap(\.self)
  }

  /// The signed idempotency table, once it has this write. Before that, a reordering can still change the outcome.
  func signedNotes(of id: WriteID) throws -> IdempotencyTable {
    var seen = IdempotencyTable(try service.records(.signed))
    guard try seen.outcome(of: id) != nil else { throw untilSigned(isStored: true) }
    // Callers that send only an id expect an empty reply, unless they name their load.
    let isReported = options.key != nil || call.load != nil
    if let state = call.state { state.isReplay = isReported && !state.hasStored }
    return seen
  }

  /// The wait until everything that the node has applied by now is signed.
  private func untilSigned(isStored: Bool) -> Wait {
    call.state?.forgetGoal()
    return .signature(isStored: isStored)
  }

  /// The wait of a write that was stored under an id. Its next attempt finds the outcome under that id.
  private func untilDecided(_ refusal: RegistryFailure?) -> Wait {
    call.state?.hasStored = true
    call.state?.ownRefusal = refusal
    return untilSigned(isStored: true)
  }

  // MARK: Fresh states

  /// Lets a read wait until the signed state is one that it may show.
  func requireState() throws {
    // `wait-signed` and `outcome` wait only for the writes that their requests name.
    guard needsFinalAnswer || options.consistency == .fresh, !RegistryMethod.waits(call.method) else { return }
    if options.consistency == .current { return try chooseState() }
    if options.consistency == .settled, try !(call.state ?? CallState()).isSigned(by: service.node) {
      throw Wait.signature(isStored: true)
    }
    if call.method == NodeMethod.nodeStatus.rawValue { call.state?.isAboutMembers = true }
    try requireFresh()
  }

  /// Decides what a `current` read shows: the signed state if a majority confirms and signs in time, or else the node's own.
  private func chooseState() throws {
    guard let state = call.state, state.shown == nil else { return }
    if service.node.isCurrentByItself || state.question == nil && service.dependsOnJavaScript {
      return (state.shown, state.standing) = (.local, .final)
    }
    // The first attempt fixes the writes to wait for. A node that was removed gets no more signatures, and so waits for none.
    let view = try service.node.base.view(RegistryView.name)
    let isSigned =
      view.signedLength >= view.length || call.method == NodeMethod.writeTerms.rawValue
      || (try? state.isSigned(by: service.node)) != false
    let isConfirmed = try confirm()
    if isConfirmed, !isSigned, !exchange(&state.hasAwaitedLastingState, with: true) { throw Wait.lastingState }
    (state.shown, state.standing) = isConfirmed && isSigned ? (.signed, .final) : (.local, .unconfirmed)
  }

  /// Replaces a failure that a newer schema could prevent, such as an unknown method, with the wait for a fresh state.
  func checkingSchema(_ failure: RegistryFailure) -> Outcome {
    guard FailureCode(failure.code)?.dependsOnSchema == true,
      needsFinalAnswer && options.isStated || options.consistency == .fresh && !call.writes,
      FailureCode(failure.code) == .unknownMethod || !service.node.isPlainRegistry
    else { return .failed(failure) }
    do { try requireFresh() } catch { return Outcome(error) }
    return .failed(failure)
  }

  /// Makes a fresh read if the call's consistency asks for one.
  ///
  /// - Returns: false if a `current` call has to go on without a majority.
  private func confirm() throws -> Bool {
    guard options.consistency == .current else {
      try requireFresh()
      return true
    }
    guard let state = call.state, let quorum = service.quorum, !service.node.isOnlyIndexer else { return true }
    if state.hasGivenUpOnOutcome { return false }
    if quorum.hasConfirmed(state) || service.dependsOnJavaScript { return true }
    return try !quorum.isLost && service.isConfirmed(state)
  }

  /// Suspends a call until a majority has confirmed the state. If none can, only a `fresh` call fails.
  func requireFresh() throws {
    if options.consistency == .current { return _ = try confirm() }
    guard options.consistency == .fresh || options.consistency == .settled else { return }
    guard try !service.isConfirmed(call.state), options.consistency == .fresh else { return }
    throw RegistryFailure.refused(
      "A fresh read needs confirmation from a majority of the indexers, but indexers "
        + "that run JavaScript cannot confirm reads",
      .memberInDoubt)
  }
}

extension RegistryService {
  /// Whether the indexers that are up are a majority only with JavaScript nodes, which cannot confirm a read.
  fileprivate var dependsOnJavaScript: Bool { quorum.map { $0.prospect != .good } ?? false }

  /// Whether a majority has confirmed, since a call came, that the node has all that is signed; false if it cannot.
  ///
  /// - Throws: ``Wait/quorum``, which lets the call wait for the answers.
  func isConfirmed(_ state: CallState?) throws(Wait) -> Bool {
    guard let quorum, let state else { return false }
    if quorum.hasConfirmed(state) { return true }
    guard !state.hasGivenUpOnQuorum, quorum.prospect != .hopeless else { return false }
    state.question = state.question ?? quorum.join()
    throw .quorum
  }

  /// Suspends the repair or dismissal of a conflict until a majority has confirmed the state, whatever the call's options. At a site
  /// that is cut off, such a write could undo signed work that the site has not seen.
  func requireMajority(for state: CallState) throws {
    guard let quorum, !node.isOnlyIndexer, !quorum.hasConfirmed(state) else { return }
    state.insistsOnQuorum = true
    guard !quorum.isLost, try dependsOnJavaScript || isConfirmed(state) else {
      throw RegistryFailure.refused(
        "Nothing was stored: a conflict can be repaired or dismissed only at a node that reaches a majority of the indexers",
        .noMajority)
    }
  }
}

extension RegistryNode {
  /// Whether the node is the only member, and signs each write in the commit that stores it. All its states are then current.
  package var isCurrentByItself: Bool { base.info.members == 1 && isOnlyIndexer && !base.isPassive }

  /// Whether the node is known to serve a registry without an extension. Few get one, so a wrong request is refused at once.
  package var isPlainRegistry: Bool { base.info.members > 0 && (try? definition().isBuiltIn) == true }
}

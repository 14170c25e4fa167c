import Autobase
import JSON
import Registry

/// Holds a call to its ``CallOptions``: a repeated write counts once, and no final answer comes from an old state.
struct ConsistencyGuard {
  let service: RegistryService
  let call: RegistryService.Call

  private var terms: CallOptions { call.terms }

  /// Refuses terms that have no meaning for the method.
  func check(_ need: RegistryRights.Need) throws(RegistryFailure) {
    guard terms != CallOptions() else { return }
    if need != .read, ![.local, .settled].contains(terms.consistency) {
      throw .refused("\(call.method) writes, and only a read has a consistency", .badRequest)
    }
    if terms.countsOnce, need != .write || NodeMethod(rawValue: call.method) == .useInvitation {
      throw .refused("\(call.method) changes no records, and takes no idempotency key", .badRequest)
    }
  }

  // MARK: Writes

  /// - Returns: the reply.
  func write(_ operations: MethodHandler.Operations, _ grant: Grant, to batch: inout WriteBatch) throws -> [UInt8] {
    guard let answer = try attempt(operations, grant, &batch) else {
      guard batch.turn.isLeftToOrder else { return batch.turn.ticket?.json.utf8() ?? [] }
      throw untilDecided(nil)
    }
    if batch.turn.isRepeat {
      if case .failure(let failure) = answer { throw call.progress?.ownRefusal ?? failure }
      return Decision(isReplay: call.progress?.isReplay == true, reply: batch.turn.reply).bytes
    }
    var final = answer
    if terms.consistency == .settled {
      try requireFresh()
      if !batch.isSigned {
        var trial = WriteBatch(service, isReadingOnly: false, trying: try service.records(.signed))
        guard let signed = try attempt(operations, grant, &trial) else { throw untilSigned(.unjudged) }
        final = signed
      }
    }
    guard case .failure(let failure) = final else { return [] }
    throw try batch.noteRefusal() ? untilDecided(failure) : failure
  }

  /// - Returns: nil if the call has added an operation, or else its answer, which depends on the records.
  private func attempt(
    _ operations: MethodHandler.Operations, _ grant: Grant, _ batch: inout WriteBatch
  ) throws -> Result<Void, RegistryFailure>? {
    batch.turn = WriteBatch.Turn(
      grant, notes: service.notesNames ? call.progress : nil, keeper: terms == CallOptions() ? nil : self)
    batch.turn.prefersRecords = call.prefersRecords
    do {
      if let condition = call.condition { try condition.check(batch.entry(condition.name)) }
      try operations(&batch, call.value)
      try batch.end()
    } catch  where error is RegistryFailure || error is WriteRefusal {
      let failure = RegistryFailure(error)
      guard FailureCode(failure.code)?.dependsOnRecords == true else { throw error }
      return .failure(failure)
    }
    return batch.turn.hasAdded ? nil : .success(())
  }

  /// The ids under which the write may have been noted. It gets the first one.
  func ids(of request: WriteRequest, besideEarlierRelease: () throws -> Bool) throws -> [WriteID] {
    let ids = [try terms.key?.id(of: request), terms.id].compactMap(\.self)
    // A retry at such a member would not look for any other.
    return try ids.count > 1 && besideEarlierRelease() ? ids.reversed() : ids
  }

  /// The notes about a write that the view has. Until that is signed, another order can give it another outcome.
  func signedNotes(of id: WriteID) throws -> IdempotencyTable {
    var seen = IdempotencyTable(try service.records(.signed))
    guard try seen.outcome(of: id) != nil else { throw untilSigned(.notSigned) }
    if let progress = call.progress { progress.isReplay = terms.key != nil && !progress.hasStored }
    return seen
  }

  /// Has the call made again when all that the node has now is signed.
  private func untilSigned(_ failure: RegistryFailure) -> RegistryFailure {
    call.progress?.forgetGoal()
    return failure
  }

  /// The same for a call that will then find its own id in the view.
  private func untilDecided(_ refusal: RegistryFailure?) -> RegistryFailure {
    call.progress?.hasStored = true
    call.progress?.ownRefusal = refusal
    return untilSigned(.notSigned)
  }

  // MARK: Fresh states

  /// Lets a read wait until the signed state is one that it may show.
  func requireState() throws {
    // Two methods wait for what their requests name.
    guard terms.consistency == .fresh || terms.consistency == .settled, !RegistryMethod.waits(call.method)
    else { return }
    if terms.consistency == .settled, try !(call.progress ?? CallState()).isSigned(by: service.node) {
      throw RegistryFailure.notSigned
    }
    try requireFresh()
  }

  /// The failure, or the wait for a schema that may know the method and its fields.
  func judging(_ failure: RegistryFailure) -> RegistryFailure {
    guard FailureCode(failure.code)?.dependsOnSchema == true,
      terms.consistency == .settled || terms.consistency == .fresh && !call.writes,
      FailureCode(failure.code) == .unknownMethod || !service.node.isPlainRegistry
    else { return failure }
    do { try requireFresh() } catch { return error }
    return failure
  }

  /// Does nothing for a caller that has asked for no such state.
  func requireFresh() throws(RegistryFailure) {
    guard terms.consistency == .fresh || terms.consistency == .settled else { return }
    guard try !service.isConfirmed(call.progress), terms.consistency == .fresh else { return }
    throw .refused(
      "A fresh read needs a majority of indexers that can confirm it, which JavaScript nodes and earlier releases cannot",
      .memberInDoubt)
  }
}

extension RegistryNode {
  /// Whether the node is known to serve a registry without an extension. Few get one, so a wrong request is refused at once.
  package var isPlainRegistry: Bool { base.info.members > 0 && (try? definition().isBuiltIn) == true }
}

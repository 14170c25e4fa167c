import Autobase
import Registry

/// Holds a call to its ``CallTerms``: a repeated write counts once, and no final answer comes from an old state.
struct TermKeeper {
  let service: RegistryService
  let call: RegistryService.Call

  /// Refuses terms that have no meaning for the method.
  func check(_ need: RegistryRights.Need) throws(RegistryFailure) {
    let (terms, method) = (call.terms, call.method)
    guard terms != CallTerms() else { return }
    if need != .read, ![.local, .settled].contains(terms.consistency) {
      throw .refused("\(method) writes, and only a read has a consistency", .badRequest)
    }
    let changesRecords = need == .write && NodeMethod(rawValue: method) != .useInvitation
    guard changesRecords || need == .read && terms.id == nil else {
      throw .refused("\(method) changes no records, so it can be repeated as it is", .badRequest)
    }
  }

  func write(_ operations: MethodHandler.Operations, _ grant: Grant, to batch: inout WriteBatch) throws {
    if let id = call.terms.id, try batch.hasApplied(id) {
      batch.ticket = nil
      // Until the first one is signed, another order can give it another outcome.
      var seen = SeenWrites(try service.records(.signed))
      guard let outcome = try seen.outcome(of: id) else { throw untilSigned(.notSigned) }
      guard case .refused(let refusal) = outcome else { return }
      throw refusal
    }
    guard let answer = try attempt(operations, grant, &batch) else {
      if batch.isLeftToOrder { throw untilSigned(.notSigned) }
      return
    }
    guard call.terms.consistency == .settled else { return try answer.get() }
    try requireFresh()
    if batch.isSigned { return try answer.get() }
    var trial = WriteBatch(service, isReadingOnly: false, trying: try service.records(.signed))
    guard let final = try attempt(operations, grant, &trial) else { throw untilSigned(.unjudged) }
    try final.get()
  }

  /// - Returns: nil if the call has added an operation, or else its answer, which depends on the records.
  private func attempt(
    _ operations: MethodHandler.Operations, _ grant: Grant, _ batch: inout WriteBatch
  ) throws -> Result<Void, RegistryFailure>? {
    batch.begin(grant, notes: service.notesNames ? call.progress : nil, id: call.terms.id)
    do {
      if let condition = call.condition { try condition.check(batch.entry(condition.name)) }
      try operations(&batch, call.value)
      try batch.end()
    } catch  where error is RegistryFailure || error is WriteRefusal {
      let failure = RegistryFailure(error)
      guard FailureCode(failure.code)?.dependsOnRecords == true else { throw error }
      return .failure(failure)
    }
    return batch.hasAdded ? nil : .success(())
  }

  /// Has the call made again when all that the node has now is signed.
  private func untilSigned(_ failure: RegistryFailure) -> RegistryFailure {
    call.progress?.forgetGoal()
    return failure
  }

  /// Lets a read wait until the signed state is one that it may show.
  func requireState() throws {
    // Two methods wait for what their requests name.
    guard call.terms.consistency == .fresh || call.terms.consistency == .settled, !RegistryMethod.waits(call.method)
    else { return }
    if call.terms.consistency == .settled, try !(call.progress ?? CallProgress()).isSigned(by: service.node) {
      throw RegistryFailure.notSigned
    }
    try requireFresh()
  }

  private func requireFresh() throws {
    if let majority = service.majority, let progress = call.progress {
      if progress.question.map(majority.hasConfirmed) == true { return }
      if !progress.hasGivenUpAsking, majority.prospect != .hopeless {
        progress.question = progress.question ?? majority.join()
        throw RegistryFailure.unconfirmed
      }
    }
    guard call.terms.consistency == .fresh else { return }
    throw RegistryFailure.refused(
      "A fresh read needs a majority of indexers that can confirm it, which JavaScript nodes and earlier releases cannot",
      .memberInDoubt)
  }
}

import Autobase
import CompactEncoding
package import Definitions
import Hypercore
import JSON
import Registry

/// Idempotent writes: each request counts once, and keeps its first outcome.
extension WriteBatch {
  /// Begins a write of records. For an idempotent write, checks the caller's rights and looks up or assigns its id.
  ///
  /// - Returns: false for the retry of a write that has taken effect, which must do nothing more.
  /// - Throws: the stored ``WriteRefusal`` for the retry of a refused write.
  package mutating func isNew(_ request: WriteRequest) throws -> Bool {
    context.request = request
    guard let consistency = context.consistency, consistency.call.options.countsOnce else { return true }
    try claim(request)
    guard !isReadingOnly else { throw Wait.otherWriter }
    let ids = try consistency.ids(of: request)
    let hasKey = consistency.call.options.key != nil
    if hasKey, keyed.contains(ids[0]) { try flush() }
    var seen = IdempotencyTable(records)
    guard let id = try ids.first(where: { try seen.outcome(of: $0) != nil }) else {
      // An earlier attempt may already be signed at other nodes.
      if hasKey { try requireFresh() }
      context.id = ids[0]
      if hasKey { keyed.insert(ids[0]) }
      return true
    }
    do { seen = try consistency.signedNotes(of: id) } catch is Wait where consistency.givesUpOnOutcome {
      throw try undecided(request, id, &seen)
    }
    context.isRepeat = true
    if case .refused(let refusal) = try seen.outcome(of: id) { throw refusal }
    context.reply = try seen.reply(of: id).map { try records.definition().json(reply: $0) }
    // A caller would take a reply that is nested too deeply to parse for a ticket.
    if case .changes = request,
      !context.needsRecords && !context.prefersRecords || Decision(Decision(reply: context.reply).bytes) == nil
    {
      context.reply = .none
    }
    context.wasMissing = try hasKey && seen.outcome(of: WriteID(series: id.series, number: id.number + 1)) != nil
    return false
  }

  /// Ends the attempt at a stored write whose outcome is not signed, for a caller that does not wait.
  struct Undecided: Error {
    /// Nil if no ticket tells the outcome.
    let ticket: Ticket?
    let isRefusedHere: Bool
  }

  private mutating func undecided(
    _ request: WriteRequest, _ id: WriteID, _ seen: inout IdempotencyTable
  ) throws -> Undecided {
    // A patch or a delete of a missing record may be logged as a write without operations, which always holds.
    if context.consistency?.call.options.key != nil, case .changes(let changes, _) = request,
      changes.first?.kind != .put, try seen.outcome(of: WriteID(series: id.series, number: id.number + 1)) != nil
    {
      return Undecided(ticket: nil, isRefusedHere: true)
    }
    return Undecided(
      ticket: try tickets.ticket(of: id, at: service.node), isRefusedHere: try seen.outcome(of: id) != .held)
  }

  /// Whether the record was absent, which decides the HTTP status. Set it before the write; a retry reads it back.
  package var wasMissing: Bool {
    get { context.wasMissing }
    set { context.wasMissing = newValue }
  }

  /// Ignores the caller's preference for returned records, so that a new write needs no ticket for them.
  package mutating func declineRecords() { context.prefersRecords = false }

  var countsOnce: Bool { context.id != nil }

  /// Whether to put a record even if an equal one is stored. The stored one may be stale, and a call with an id gets no
  /// second attempt at a fresh state: its id would mark it as done without the put.
  package var mustPutEqual: Bool { mustStore || countsOnce && context.consistency?.needsFinalAnswer == true }

  /// Logs the id of a call that has changed nothing. Otherwise its retry at another node could undo newer writes.
  mutating func end() throws { if countsOnce, !context.hasAdded { try add([]) } }

  /// Stores the id of a write that the node has refused by itself, so that its repeats are refused, too. A write that
  /// ``mustStore`` gets an id here, so that it has a ticket.
  ///
  /// - Returns: false unless the write has an id and exactly one change.
  mutating func noteRefusal() throws -> Bool {
    guard case .changes(let changes, _)? = context.request, changes.count == 1 else { return false }
    if mustStore, context.id == nil, let log = node.base.local, try gate.doubtAboutResolve() == nil {
      context.id = WriteID(key: log.key.bytes, method: "\(log.length + UInt64(waiting.count))", request: [])
    }
    guard context.id != nil else { return false }
    let (change, collection) = (changes[0], changes[0].collection)
    // Of two writes that contradict each other, one is refused in any order. The other one changes nothing.
    func write(_ kind: Change.Kind, _ record: Value, if condition: Change.Condition) -> DatabaseOperation {
      .write([Change(kind, collection, record, if: condition)])
    }
    if let found = try records.get(collection, change.value) {
      try add([write(.delete, found, if: .absent), write(.delete, found, if: .unchanged(found))])
    } else if change.kind == .put {
      try add([write(.put, change.value, if: .unchanged(change.value)), write(.put, change.value, if: .absent)])
    } else if mustStore || context.consistency?.givesUpOnOutcome == true,
      let blank = try? collection.blankRecord(change.value)
    {
      // The caller gets a ticket, which can only tell a refusal that the view has noted.
      try add([write(.delete, blank, if: .absent), write(.delete, blank, if: .unchanged(blank))])
    } else {
      context.wasMissing = true
      try add([])
    }
    return true
  }
}

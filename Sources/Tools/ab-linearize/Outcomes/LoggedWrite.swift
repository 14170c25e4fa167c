import Autobase
import Registry

/// An operation on records or on the schema, taken out of a `once` or an `as-seen` around it.
struct LoggedWrite {
  let node: Checkout
  let place: Int
  let message: [UInt8]
  let operation: DatabaseOperation
  let seen: AsSeen?
  let id: WriteID?
  /// Whether an earlier write of its atomic batch has the same id.
  let isRepeat: Bool

  static func all(in batch: [OrderPlace], _ definition: Definition) -> [LoggedWrite] {
    var (all, ids) = ([LoggedWrite](), Set<WriteID>())
    for place in batch {
      func add(_ message: [UInt8], seen: AsSeen? = nil, id: WriteID? = nil, isRepeat: Bool = false) {
        guard let operation = try? definition.operation(message),
          seen == nil || operation.modelsAtStake != nil, id == nil || operation.changesOnlyRecords
        else { return }
        switch operation {
        case .once(let once):
          for write in once.writes {
            let id = WriteID(series: once.series, number: write.number)
            let isRepeat = !ids.insert(id).inserted
            for message in write.messages { add(message, id: id, isRepeat: isRepeat) }
          }
        case .model(.asSeen(let seen)): add(seen.message, seen: seen, id: id, isRepeat: isRepeat)
        case .change, .write, .edit, .mergeEdit, .program, .model, .setSchema, .extend:
          all.append(
            LoggedWrite(
              node: place.node, place: Int(place.index), message: message, operation: operation, seen: seen, id: id,
              isRepeat: isRepeat))
        default: break
        }
      }
      if let value = place.value { add(value) }
    }
    return all
  }

  /// Nil unless the operation spells them out.
  var changes: [Change]? {
    switch operation {
    case .change(let change): [change]
    case .write(let changes), .edit(let changes), .mergeEdit(let changes, _): changes
    default: nil
    }
  }

  var isProgram: Bool { if case .program = operation { true } else { false } }

  /// Reads the outcome from the notes of the view.
  ///
  /// - Parameter effect: that of its atomic batch.
  func outcome(_ effect: BatchEffect, in view: DatabaseView) -> WriteOutcome {
    switch effect {
    case .unknown(let reason): WriteOutcome(kind: .unknown, reason: reason)
    case .skipped: WriteOutcome(kind: .ignored, reason: "its node was no member at this place")
    case .applied(let blocks, let doubt):
      (try? outcome(blocks, doubt, view))
        ?? WriteOutcome(kind: .unknown, reason: "the view at this place is not stored here")
    }
  }

  private func outcome(_ blocks: Range<UInt64>, _ doubt: String?, _ view: DatabaseView) throws -> WriteOutcome {
    func noted(_ id: WriteID, at length: UInt64) throws -> IdempotencyTable.Outcome? {
      var writes = IdempotencyTable(try view.signed(length))
      return try writes.outcome(of: id)
    }
    if let id, try isRepeat || noted(id, at: blocks.lowerBound) != nil {
      return WriteOutcome(kind: .repeated, reason: "a write with the same id came earlier, and only that one counts")
    }
    guard changes?.contains(where: \.mayBeRefused) != false else { return WriteOutcome(kind: .applied) }
    if let doubt { return WriteOutcome(kind: .unknown, reason: doubt) }
    guard var refusal = try view.refusal(of: Ticket(node)) else { return WriteOutcome(kind: .applied) }
    if let id {
      guard case .refused(let own) = try noted(id, at: blocks.upperBound) else { return WriteOutcome(kind: .applied) }
      refusal = own
    }
    // The note has only a code. Checking again finds the words.
    do { try check(in: view.signed(blocks.lowerBound)) } catch {
      if let found = error as? WriteRefusal, found.stored == refusal.stored { refusal = found }
    }
    return WriteOutcome(kind: .refused, reason: refusal.cause ?? refusal.description, code: refusal.code)
  }

  private func check(in view: DatabaseView) throws {
    switch operation {
    case .model(let operation):
      try seen.map { try ModelRule(view).check(operation, as: $0) } ?? ModelRule(view).check(operation)
    case .edit(let changes), .mergeEdit(let changes, _): try DatabaseRule().check(changes, isEdit: true, in: view)
    default: try DatabaseRule().check(changes ?? [], in: view)
    }
  }
}

extension OrderEffects {
  /// The outcomes of the log entries of an atomic batch, as far as they hold writes.
  func outcomes(of batch: [OrderPlace], _ effect: BatchEffect, _ definition: Definition) -> [Checkout: WriteOutcome] {
    Dictionary(grouping: LoggedWrite.all(in: batch, definition), by: \.node).compactMapValues { writes in
      WriteOutcome(writes.map { $0.outcome(effect, in: view) })
    }
  }
}

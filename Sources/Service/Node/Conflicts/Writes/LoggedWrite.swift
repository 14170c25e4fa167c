package import Database
package import Definitions
package import HypercoreCrypto
import JSON

/// An operation on records or on the schema, taken out of a `once`, a `resolve` or an `as-seen` around it.
package struct LoggedWrite {
  package let node: Checkout
  package let message: [UInt8]
  package let operation: DatabaseOperation
  package let seen: AsSeen?
  let id: WriteID?
  /// Whether an earlier write of its atomic batch has the same id.
  let isRepeat: Bool
  /// The conflict that the write repairs.
  let repaired: ConflictID?

  package static func all(in batch: [(node: Checkout, value: [UInt8]?)], _ definition: Definition) -> [LoggedWrite] {
    var (all, ids) = ([LoggedWrite](), Set<WriteID>())
    for entry in batch {
      func add(
        _ message: [UInt8], seen: AsSeen? = nil, id: WriteID? = nil, isRepeat: Bool = false, repaired: ConflictID? = nil
      ) {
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
        case .model(.asSeen(let seen)): add(seen.message, seen: seen, id: id, isRepeat: isRepeat, repaired: repaired)
        case .resolve(let conflict, let repair) where definition.repair(in: repair) != nil:
          add(repair, id: id, isRepeat: isRepeat, repaired: conflict)
        case .change, .write, .edit, .mergeEdit, .program, .model, .setSchema, .extend, .drop:
          all.append(
            LoggedWrite(
              node: entry.node, message: message, operation: operation, seen: seen, id: id,
              isRepeat: isRepeat, repaired: repaired))
        default: break
        }
      }
      if let value = entry.value { add(value) }
    }
    return all
  }

  /// Nil unless the operation spells them out.
  package var changes: [Change]? {
    switch operation {
    case .change(let change): [change]
    case .write(let changes), .edit(let changes), .mergeEdit(let changes, _): changes
    default: nil
    }
  }

  /// What a write shares with its copies in other logs, of which only the first one counts.
  enum Original: Hashable {
    case repair(ConflictID)
    case write(WriteID)
  }

  /// The repair of an ignored write has both: it is also a copy of a retry by that write's caller.
  var originals: [Original] { [repaired.map(Original.repair), id.map(Original.write)].compactMap(\.self) }

  /// The records that the operation spells out. Members ignore a change whose key cannot be written.
  var targets: [[UInt8]] { (changes ?? []).compactMap { try? $0.target() } }

  /// The names of the records or models that the operation spells out.
  var names: [JSON] {
    if case .model(let operation) = operation { return operation.names.map { .string($0) } }
    return (changes ?? []).map { $0.collection.name(of: $0.value) }
  }

  package var isProgram: Bool { if case .program = operation { true } else { false } }

  /// Whether it is the nodes' own upkeep, which no caller misses.
  var isUpkeep: Bool {
    guard case .model(let operation) = operation else { return false }
    return [.noteCopies, .emptyTrash, .showMain, .redirect].contains(operation.kind)
  }

  /// Whether a view has applied or refused a write with the same id.
  func isDecided(in view: DatabaseView) throws -> Bool {
    var table = IdempotencyTable(view)
    return try id.flatMap { try table.outcome(of: $0) } != nil
  }

  /// Reads the outcome from the notes of the view.
  ///
  /// - Parameter effect: that of its atomic batch.
  package func outcome(_ effect: BatchEffect, in view: DatabaseView) -> WriteOutcome {
    switch effect {
    case .unknown(let reason): WriteOutcome(kind: .unknown, reason: reason)
    case .skipped:
      WriteOutcome(
        kind: .ignored, reason: "its node was no member at this place")
    case .applied(let blocks, let doubt):
      (try? outcome(blocks, doubt, view))
        ?? WriteOutcome(
          kind: .unknown, reason: "this node does not store the history of the records from the time of this write")
    }
  }

  func outcome(_ blocks: Range<UInt64>, _ doubt: String?, _ view: DatabaseView) throws -> WriteOutcome {
    if id != nil, try isRepeat || isDecided(in: view.signed(blocks.lowerBound)) {
      return WriteOutcome(
        kind: .repeated, reason: "an earlier write has the same id, and only the earlier write takes effect")
    }
    guard repaired != nil || changes?.contains(where: \.mayBeRefused) != false else {
      return WriteOutcome(kind: .applied)
    }
    if let doubt { return WriteOutcome(kind: .unknown, reason: doubt) }
    guard var refusal = try view.refusal(of: Ticket(node), appliedAt: blocks.upperBound) else {
      return WriteOutcome(kind: .applied)
    }
    if let id {
      var table = IdempotencyTable(try view.signed(blocks.upperBound))
      guard case .refused(let own) = try table.outcome(of: id) else { return WriteOutcome(kind: .applied) }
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

/// What an atomic batch of log entries has done to a database.
package enum BatchEffect {
  case unknown(because: String)
  /// Its writer was no member.
  case skipped
  /// - Parameter doubt: why the records in these blocks of the view need not be those of the nodes.
  case applied(blocks: Range<UInt64>, doubt: String?)
}

extension Ticket {
  package init(_ node: Checkout) { self.init(writer: node.key, length: node.length) }
}

package import ByteCoding
import CompactEncoding
package import Database
import Hypercore
package import HypercoreCrypto
package import JSON

/// A lost write, with its values from the logs.
package struct Conflict {
  enum Cause {
    case refused(WriteOutcome)
    case replaced(StepWrites.Record, loser: RecordEffect, winner: RecordEffect)
  }

  package let mark: ConflictMark
  package let state: ConflictState
  let write: LoggedWrite
  let cause: Cause
  package let definition: Definition

  fileprivate init(_ mark: ConflictMark, _ cache: StepCache) throws {
    let lost = try cache.writes(after: mark.loser.place)
    guard lost.writes.indices.contains(mark.loser.number) else { throw LogError.notStored }
    (self.mark, write, definition) = (mark, lost.writes[mark.loser.number], try cache.order.view.definition())
    guard let winning = mark.winner else {
      cause = .refused(try lost.outcome(of: mark.loser.number))
      state = try mark.state(in: cache.order.view, ConflictCallers(of: mark, cache))
      return
    }
    let won = try cache.writes(after: winning.place)
    guard let record = won.records.dropFirst(mark.record).first,
      let winner = try won.effects(onRecord: mark.record).first(where: { $0.number == winning.number }),
      let loser = try lost.recordNumbers[record.target].map(lost.effects)?.first(where: {
        $0.number == mark.loser.number
      })
    else { throw LogError.notStored }
    cause = .replaced(record, loser: loser, winner: winner)
    state = try mark.state(in: cache.order.view, ConflictCallers(of: mark, cache))
  }

  /// The changes of a refused write, or a change that names the record of a replaced write.
  var changes: [Change] {
    guard case .replaced(let record, _, _) = cause else { return write.changes ?? [] }
    return [Change(.delete, record.collection, record.key)]
  }

  var isIgnored: Bool { if case .refused(let outcome) = cause { outcome.kind == .ignored } else { false } }

  var name: ConflictName {
    get throws {
      let change = changes.count == 1 ? changes.first : nil
      return ConflictName(
        id: mark.id, record: try change.map { ($0.collection.name, try $0.collection.keyJSON($0.value)) },
        operation: definition.shown(write.message)?.name ?? "write", definition: definition)
    }
  }

  /// The request that dismisses the conflict.
  package var dismissal: JSON {
    guard case .replaced(let record, _, _) = cause else { return Resolution.dismissal(of: mark.id, names: write.names) }
    return Resolution.dismissal(of: mark.id, names: [record.name])
  }

  /// The form of docs/reference/conflicts.md.
  ///
  /// - Parameter name: spells a log entry for people.
  package func json(key: (Fixed32) -> String, name: (Checkout) -> String) throws -> JSON {
    func side(_ write: LoggedWrite, _ effect: RecordEffect? = nil) throws -> JSON {
      var object = JSONObject([("entry", .string(name(write.node)))])
      object["ticket"] = ["writer": .string(key(write.node.key)), "length": .integer(Int64(write.node.length))]
      // Of a transaction that was applied, only the change of this record matters.
      if let change = effect?.change {
        let request = try change.json()[change.kind == .delete ? "key" : "record"] ?? .null
        object["operation"] = ["name": .string("\(change.kind)-\(change.collection.name)"), "request": request]
      } else if let (name, request) = definition.shown(write.message) {
        object["operation"] = ["name": .string(name), "request": request]
      }
      if let effect { object["value"] = effect.after }
      return .object(object)
    }
    var object = JSONObject([("kind", .string(mark.kind.rawValue)), ("position", .string("\(mark.position)"))])
    object["id"] = .string("\(mark.id)")
    object["state"] = .string(state.rawValue)
    for (member, value) in try self.name.members { object[member] = value }
    switch cause {
    case .refused(let outcome):
      outcome.add(to: &object)
      object["lost"] = try side(write)
    case .replaced(_, let loser, let winner):
      (object["lost"], object["winner"]) = (try side(write, loser), try side(winner.write, winner))
    }
    if state == .open { object["dismissal"] = dismissal }
    return .object(object)
  }
}

extension ConflictFinder {
  /// Nil if its writes are not stored any more.
  package func conflict(at mark: ConflictMark) throws -> Conflict? { try ifStored { try Conflict(mark, cache) } }
}

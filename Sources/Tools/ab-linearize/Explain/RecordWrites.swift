import Autobase
import ByteCoding
import CompactEncoding
import Conflicts
import Hyperbee
import Hypercore
import JSON
import Registry
import ToolKit

/// The last writes to one record, and the one that has made it what it is.
struct RecordWrites {
  struct Write {
    /// Its position among all writes to the record.
    let number: Int
    let node: Checkout
    let place: Int
    let operation: ShownOperation?
    let outcome: WriteOutcome
    /// The place of the write that it is compared with: the last one that has changed the record, or else the last one.
    let rival: Int?
    var replacedBy: Checkout?
  }

  let record: NamedRecord
  let history: OrderHistory
  /// In their order, with the winner among them.
  private(set) var writes: [Write] = []
  private(set) var count = 0
  /// The record at the end: null if there is none, nil if that is unknown.
  private(set) var value: JSON?
  /// Why the winner is unknown.
  private(set) var doubt: String?
  private var lastChange: Write?

  var winner: Write? { doubt == nil ? lastChange : nil }
  /// Whether the order has the beginning of the logs.
  var isWhole: Bool { history.systemLength == 0 }

  init(_ record: NamedRecord, _ history: OrderHistory, _ labels: EntryLabels, limit: Int) throws {
    (self.record, self.history) = (record, history)
    var isExact = true
    let view = try labels.forEachBatch(of: history, before: history.entries.count) { batch, effect, effects in
      if case .applied(_, _?) = effect { isExact = false }
      let all = LoggedWrite.all(in: batch.map { ($0.node, $0.value) }, record.definition)
      take(all.filter { $0.isProgram || record.isNamed(by: $0) }, effect, effects.view)
      if writes.count / 2 > limit { writes = writes.suffix(limit) }
    }
    writes = writes.suffix(limit)
    if let winner, winner.number < writes[0].number { writes.insert(winner, at: 0) }
    if isExact, doubt == nil { value = try? record.value(in: view, at: view.bee.log.length) }
    guard writes.isEmpty, value?.isNull != false else { return }
    throw ToolError(
      .negative, "found no log entry that writes the record \(SafeText.line(record.text))",
      hints: [doubt, isWhole ? nil : Self.lateStart, Self.unlogged].compactMap { $0 })
  }

  static let lateStart =
    "this store lacks the oldest log entries, for example because its node joined late, was down "
    + "for long, or compacted its history; try `hdb-view history` or another node"
  static let onlyRefs = "it set the model's branches or tags, which are not part of this record"
  private static let unchanged = "it left the record as it was"
  private static let unlogged =
    "if a node refused a write immediately, that write is in no log, and so cannot appear here"

  /// Takes the writes of an atomic batch that may concern the record. The view shows only what they have done together,
  /// but a node begins a new batch before it takes a write that depends on the record.
  private mutating func take(_ batch: [LoggedWrite], _ effect: BatchEffect, _ view: DatabaseView) {
    var states: (before: JSON, after: JSON)?
    if !batch.isEmpty, case .applied(let blocks, nil) = effect {
      states = try? (record.value(in: view, at: blocks.lowerBound), record.value(in: view, at: blocks.upperBound))
    }
    let named = batch.filter(record.isNamed)
    var last: Change?
    // A program can change a record that its request does not name.
    for write in named.isEmpty ? batch : named {
      if named.isEmpty, let states, states.before == states.after { return }
      var outcome = write.outcome(effect, in: view)
      var changes = outcome.kind == .applied
      if changes, write.isProgram, let states, states.before == states.after { continue }
      if outcome.kind == .unknown { doubt = outcome.reason }
      if changes, let states, states.before == states.after, named.count == 1 || record.change(in: write) == nil {
        let isSpared = write.seen != nil && record.change(in: write)?.kind == .delete && !states.after.isNull
        outcome.reason =
          isSpared
          ? "the model's entry was not deleted, because the model has changes that the deleting node had not seen"
          : Self.unchanged
        if case .model(let operation) = write.operation, operation.kind == .moveRefs { outcome.reason = Self.onlyRefs }
        changes = false
      } else if changes, let change = record.change(in: write), change.kind != .patch, change.kind == last?.kind,
        change.value == last?.value
      {
        (outcome.reason, changes) = (Self.unchanged, false)
      } else if changes, states == nil, write.changes == nil || write.seen != nil {
        (changes, doubt) = (false, "the state of the records at place \(place(of: write)) is not available here")
      }
      if changes { last = record.change(in: write) }
      if changes || !named.isEmpty { add(write, outcome, changes: changes) }
    }
  }

  private func place(of write: LoggedWrite) -> Int { history.position(write.node) ?? 0 }

  private mutating func add(_ logged: LoggedWrite, _ outcome: WriteOutcome, changes: Bool) {
    let write = Write(
      number: count, node: logged.node, place: place(of: logged), operation: record.operation(of: logged),
      outcome: outcome, rival: (winner ?? writes.last)?.place)
    if changes {
      if let old = writes.lastIndex(where: { $0.number == lastChange?.number }) { writes[old].replacedBy = write.node }
      (lastChange, doubt) = (write, nil)
    }
    writes.append(write)
    count += 1
  }
}

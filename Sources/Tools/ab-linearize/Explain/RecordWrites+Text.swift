import Autobase
import Conflicts
import GraphDrawing
import ToolKit

/// What the full form, the brief form and the drawing say alike about the writes to a record.
extension RecordWrites {
  func isFinal(_ write: Write) -> Bool { write.place < history.indexedCount }

  /// The log entries of the listed writes before a write: those that it had seen, or the others.
  func entries(before write: Write, seen: Bool, _ causality: Causality) -> [Checkout] {
    Set(writes.map(\.place)).sorted().filter { $0 < write.place && causality.has(write.place, seen: $0) == seen }
      .map(history.node)
  }

  /// Names the winner, or says why there is none.
  func result(_ names: NodeNames) -> String {
    if let doubt { return "unknown, since " + doubt }
    guard let winner else {
      return isWhole
        ? "none: no write has changed the record"
        : "none found: no write in the available part of the logs has changed the record"
    }
    return names(winner.node) + ", the last write that changed the record"
      + (writes.allSatisfy(isFinal) ? "" : "; the order can still change")
  }

  /// The writes that the list lacks.
  var omissions: [(title: String, text: String)] {
    var rows: [(title: String, text: String)] = []
    if count > writes.count {
      rows.append(("not shown", counted(count - writes.count, "earlier write") + "; --limit shows more"))
    }
    if !isWhole { rows.append(("not known", "earlier writes: " + Self.lateStart)) }
    return rows
  }

  /// Where to find the effect of writes that have moved a model's branches or tags; nil if there are no such writes.
  var hintAtVersions: String? {
    guard writes.contains(where: { $0.outcome.reason == Self.onlyRefs }) else { return nil }
    return "`hdb-view history --versions NAME` shows where the branches and tags point"
  }

  /// The operation of a write, beginning with the fields in which the write before it differs. The first write is compared
  /// with the second.
  func text(of write: Write, _ names: NodeNames) -> OperationText? {
    let neighbour = writes.last { $0.number < write.number } ?? writes.first { $0.number > write.number }
    let other = neighbour?.operation.map { OperationText($0, names) }
    return write.operation.map { OperationText($0, names).contrasted(with: other) }
  }
}

import Autobase
import Conflicts
import GraphDrawing
import ToolKit

extension OrderGraph {
  /// The writes to a record. Each refers to the newest of them that it had seen, also through other log entries.
  ///
  /// - Parameter briefNames: the names of the writers in the brief form; nil for the full form.
  init(_ found: RecordWrites, briefNames: NodeNames?) throws {
    let (history, outcomes) = (found.history, found.outcomes)
    let places = Set(found.writes.map(\.place)).sorted()
    guard !places.isEmpty else {
      throw ToolError(
        .negative, "cannot draw the writes to this record, because they are older than the available log entries",
        hint: RecordWrites.lateStart)
    }
    let causality = Causality(history, places: Set(places))
    self.init(history, only: places, hasSeen: causality.has)
    for (row, place) in places.enumerated() {
      guard let write = found.writes.last(where: { $0.place == place }) else { continue }
      let outcome = place == found.winner?.place ? "winner" : outcomes[write.node]?.kind.rawValue
      let text = briefNames.map { found.text(of: write, $0)?.summary } ?? write.operation?.text
      rows[row].meaning = [outcome, text].compactMap { $0 }.joined(separator: ": ")
    }
  }
}

extension RecordWrites {
  var outcomes: [Checkout: WriteOutcome] {
    Dictionary(grouping: writes, by: \.node).compactMapValues { WriteOutcome($0.map(\.outcome)) }
  }
}

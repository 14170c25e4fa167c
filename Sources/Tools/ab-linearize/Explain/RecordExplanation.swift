import Autobase
import Conflicts
import GraphDrawing
import JSON
import Registry
import ToolKit

/// Writes the answer of `explain --record`.
struct RecordExplanation {
  private let found: RecordWrites
  private let labels: EntryLabels
  private let options: OutputOptions
  private let names: NodeNames
  private let causality: Causality

  init(_ found: RecordWrites, _ labels: EntryLabels, _ names: NodeNames, _ options: OutputOptions) {
    (self.found, self.labels, self.names, self.options) = (found, labels, names, options)
    causality = Causality(found.history, places: Set(found.writes.flatMap { [$0.place, $0.rival ?? $0.place] }))
  }

  func write(to output: Output) throws {
    if options.json { try output.line(json()) } else { try writeText(to: output) }
    try output.flush()
  }

  /// The log entries of the listed writes before this one.
  private func earlier(than write: RecordWrites.Write, seen: Bool) -> [Checkout] {
    Set(found.writes.map(\.place)).sorted().filter { $0 < write.place && causality.has(write.place, seen: $0) == seen }
      .map(found.history.node)
  }

  private func isFinal(_ write: RecordWrites.Write) -> Bool { write.place < found.history.indexedCount }

  private var result: String {
    if let doubt = found.doubt { return "unknown, since " + doubt }
    guard let winner = found.winner else {
      return found.isWhole
        ? "none: no write has changed the record" : "none here: the record is as it was before these logs begin"
    }
    return names(winner.node) + ", the last write that changed the record"
      + (found.writes.allSatisfy(isFinal) ? "" : "; the order can still change")
  }

  private func writeText(to output: Output) throws {
    func part(_ fill: (inout Table) -> Void) throws {
      var table = Table()
      table.widen(0, toFit: "later because")
      fill(&table)
      try table.write(to: output)
    }
    for write in found.writes {
      try part { table in
        table.add("write", "\(names(write.node)), at place \(write.place), " + (isFinal(write) ? "final" : "for now"))
        if let operation = write.operation { table.add("operation", DisplayText.code(operation.text)) }
        table.add("outcome", write.outcome.text + (write.replacedBy.map { ", then changed by \(names($0))" } ?? ""))
        for (title, seen) in [("had seen", true), ("had not seen", false)] {
          if case let nodes = earlier(than: write, seen: seen), !nodes.isEmpty { table.add(title, names(nodes)) }
        }
        if let rival = write.rival {
          table.add("later because", causality.why(write.place, follows: rival, names).text)
        }
      }
      try output.line()
    }
    try part { table in
      if found.count > found.writes.count {
        table.add("not shown", counted(found.count - found.writes.count, "earlier write") + "; --limit shows more")
      }
      if !found.isWhole { table.add("not known", "earlier writes: " + RecordWrites.lateStart) }
      table.add("winner", result)
      if found.writes.contains(where: { $0.outcome.reason == RecordWrites.onlyRefs }) {
        table.add("versions", "`hdb-view history --versions NAME` shows where the branches and tags point")
      }
      if let value = found.value { table.add("record now", value.isNull ? "none" : DisplayText.code(value.text())) }
    }
  }

  private func json() throws -> JSON {
    let node = ExplanationRecord(options: options).node
    let writes = try found.writes.map { write -> JSON in
      var object = JSONObject([("node", node(write.node)), ("entry", .string(names(write.node)))])
      try labels.add(to: &object, of: write.node, withOperation: false)
      (object["index"], object["indexed"]) = (.integer(Int64(write.place)), .bool(isFinal(write)))
      object["operation"] = write.operation?.json
      write.outcome.add(to: &object)
      object["seen"] = .array(earlier(than: write, seen: true).map(node))
      if let rival = write.rival, case let why = causality.why(write.place, follows: rival, names) {
        object["follows"] = [
          "node": node(found.history.node(rival)), "because": .string(why.reason.rawValue), "text": .string(why.text),
        ]
      }
      return .object(object)
    }
    var object = JSONObject([("collection", .string(found.record.collection.fullName)), ("key", found.record.json)])
    (object["count"], object["whole"]) = (.integer(Int64(found.count)), .bool(found.isWhole))
    object["writes"] = .array(writes)
    if found.doubt == nil { object["winner"] = found.winner.map { node($0.node) } ?? .null }
    object["value"] = found.value
    return .object(object)
  }
}

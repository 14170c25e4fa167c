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
    if options.json {
      try output.line(json())
    } else if output.isBrief {
      try BriefRecordExplanation(found: found, names: names, causality: causality).write(to: output)
    } else {
      try writeText(to: output)
    }
    try output.flush()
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
        table.add(
          "write",
          "\(names(write.node)), at place \(write.place), " + (found.isFinal(write) ? "final" : "not final yet"))
        if let operation = write.operation { table.add("operation", DisplayText.code(operation.text)) }
        table.add("outcome", write.outcome.text + (write.replacedBy.map { ", then changed by \(names($0))" } ?? ""))
        for (title, seen) in [("had seen", true), ("had not seen", false)] {
          if case let nodes = found.entries(before: write, seen: seen, causality), !nodes.isEmpty {
            table.add(title, names(nodes))
          }
        }
        if let rival = write.rival {
          table.add("later because", causality.why(write.place, follows: rival, names).text)
        }
      }
      try output.line()
    }
    try part { table in
      for (title, text) in found.omissions { table.add(title, text) }
      table.add("winner", found.result(names))
      if let hint = found.hintAtVersions { table.add("versions", hint) }
      if let value = found.value { table.add("record now", value.isNull ? "none" : DisplayText.code(value.text())) }
    }
  }

  private func json() throws -> JSON {
    let node = ExplanationRecord(options: options).node
    let writes = try found.writes.map { write -> JSON in
      var object = JSONObject([("node", node(write.node)), ("entry", .string(names(write.node)))])
      try labels.add(to: &object, of: write.node, withOperation: false)
      (object["index"], object["indexed"]) = (.integer(Int64(write.place)), .bool(found.isFinal(write)))
      object["operation"] = write.operation?.json
      write.outcome.add(to: &object)
      object["seen"] = .array(found.entries(before: write, seen: true, causality).map(node))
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

import GraphDrawing
import JSON
import Registry
import ToolKit

/// A conflict as a paragraph for people.
struct ConflictText {
  private static let widestTitle = "replaced"

  /// In the form of docs/reference/conflicts.md.
  let conflict: JSON
  let definition: Definition
  let names: NodeNames

  func write(to output: Output) throws {
    var table = Table()
    table.widen(0, toFit: Self.widestTitle)
    if let width = output.briefWidth { addBriefSides(to: &table, width: width) } else { addFullSides(to: &table) }
    if let reason = conflict["reason"] { table.add("because", text(reason)) }
    table.add("state", text(conflict["state"]) + ", id " + text(conflict["id"]))
    try table.write(to: output)
    try output.line()
  }

  private var fate: String { text(conflict["outcome"] ?? conflict["kind"]) }

  private func addFullSides(to table: inout Table) {
    table.add(fate, text(conflict["collection"], conflict["key"], "at position", conflict["position"]))
    for title in ["lost", "winner"] {
      guard let side = conflict[title], let operation = side["operation"] else { continue }
      table.add(title, text(side["entry"], operation["name"], operation["request"]))
      if let value = result(of: side) { table.add("", text("giving", value)) }
    }
  }

  /// The lost write keeps all its values, since no record has them any more. The winner takes one line.
  private func addBriefSides(to table: inout Table, width: Int) {
    let key = conflict["key"].map { record($0).text(.whole) }
    let subject = [conflict["collection"]?.string, key].compactMap { $0 }.joined(separator: " ")
    table.add(fate, (subject.isEmpty ? "a write" : subject) + " " + text("at position", conflict["position"]))
    let lost = operation(of: "lost")
    let winner = operation(of: "winner")
    if let lost, let side = conflict["lost"] {
      table.add("lost", wholeOf: lost.contrasted(with: winner), by: side["entry"]?.string)
      if let value = result(of: side) { table.add("", "giving " + record(value).fieldsText(.whole)) }
    }
    if let winner, let entry = conflict["winner"]?["entry"]?.string {
      let room = width - Self.widestTitle.count - 2
      table.add("winner", BriefText.cut(entry + "  " + winner.contrasted(with: lost).summary, to: room))
    }
  }

  /// The record that a write has left, if its request does not show that.
  private func result(of side: JSON) -> JSON? {
    guard let value = side["value"], !value.isNull, value != side["operation"]?["request"] else { return nil }
    return value
  }

  private func operation(of side: String) -> OperationText? {
    guard let operation = conflict[side]?["operation"], let name = operation["name"]?.string else { return nil }
    return OperationText(
      ShownOperation(name: name, request: operation["request"] ?? .null, definition: definition), names)
  }

  private func record(_ value: JSON) -> RecordText {
    RecordText(value, of: conflict["collection"]?.string.flatMap(definition.presentOrDroppedCollection))
  }

  private func text(_ parts: JSON?...) -> String {
    DisplayText.code(parts.compactMap { $0.map { $0.string ?? $0.text() } }.joined(separator: " "))
  }
}

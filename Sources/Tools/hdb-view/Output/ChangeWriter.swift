import CompactEncoding
import HyperDB
import JSON
import Registry
import RegistryNode
import ToolKit

/// A change, with its writer as far as that is known.
struct AuthoredChange {
  let change: ChangeIterator.Change
  let writer: Fixed32?
  private let names: [Fixed32: String]

  var operation: String { change.kind == .insert ? "put" : "del" }
  var nodeName: String? { writer.flatMap { names[$0] } }
  var distinctName: String? { writer.flatMap { StoredNodeNames.distinct(names)[$0] } }

  init(_ change: ChangeIterator.Change, in state: ViewState) throws {
    self.change = change
    writer = try state.writers?.writer(ofBlock: change.sequence)
    names = try state.writers?.names() ?? [:]
  }
}

/// Writes changes of records, one per line: the block, `put` or `del`, the record, and the node that wrote it.
final class ChangeWriter {
  private let specification: Specification
  private let options: OutputOptions
  private let entries: [ExactText: SpecificationEntry]
  private let output = Output.standard()

  init(_ specification: Specification, _ options: OutputOptions) {
    self.specification = specification
    self.options = options
    entries = Dictionary(specification.allCollections.map { (ExactText($0.name), $0) }) { first, _ in first }
  }

  func write(_ authored: AuthoredChange) throws {
    try options.json ? output.line(.object(json(authored))) : output.line(text(authored), hangingBy: 4)
  }

  /// - Parameter authored: the change of the event, if it has one.
  func write(_ event: ChangeCursor.Event, _ authored: AuthoredChange?, withPosition: Bool) throws {
    guard options.json else {
      let line = (authored.map(text) ?? "\(event.position.length) truncate") + (event.isUnchanged ? " (unchanged)" : "")
      return try output.line(line + (withPosition ? " (position \(event.position))" : ""), hangingBy: 4)
    }
    var object = event.json(change: authored.map(json))
    if withPosition { object["position"] = .string("\(event.position)") }
    try output.line(.object(object))
  }

  func write(progress position: ChangePosition) throws {
    try options.json
      ? output.line(["op": "progress", "position": .string("\(position)")])
      : output.line("\(position.length) progress (position \(position))")
  }

  func write(_ difference: DifferenceIterator.Difference) throws {
    guard let entry = entries[difference.collection] else { return }
    let (left, right) = (json(difference.left, entry), json(difference.right, entry))
    if options.json {
      return try output.line(["collection": .string(difference.collection), "before": left, "after": right])
    }
    if !left.isNull { try output.line("- \(prefix(difference.collection))\(text(left, entry))", hangingBy: 4) }
    if !right.isNull { try output.line("+ \(prefix(difference.collection))\(text(right, entry))", hangingBy: 4) }
  }

  func flush() throws { try output.flush() }

  private func value(of change: ChangeIterator.Change) -> JSON {
    entries[change.collection].map { json(change.value, $0) } ?? ModelChanges.json(of: change) ?? .null
  }

  private func json(_ authored: AuthoredChange) -> JSONObject {
    let change = authored.change
    var object = JSONObject([
      ("seq", .integer(Int64(change.sequence))), ("op", .string(authored.operation)),
      ("collection", .string(change.collection)), ("value", value(of: change)),
    ])
    if let writer = authored.writer { object["writer"] = .string(options.text(writer)) }
    if let name = authored.nodeName { object["nodeName"] = .string(name) }
    return object
  }

  private func text(_ authored: AuthoredChange) -> String {
    let (change, entry) = (authored.change, entries[authored.change.collection])
    let by = authored.writer.map { " (by \(authored.distinctName.map(SafeText.line) ?? options.text($0)))" } ?? ""
    let name = entry == nil ? change.collection + " " : prefix(change.collection)
    return "\(change.sequence) \(authored.operation) \(name)\(text(value(of: change), entry))\(by)"
  }

  private func json(_ value: Value?, _ entry: SpecificationEntry) -> JSON {
    value.map { specification.types.json($0, entry.structure, options) } ?? .null
  }

  /// The name of the collection, if there are several.
  private func prefix(_ collection: String) -> String { entries.count > 1 ? collection + " " : "" }

  /// The values of the key fields, followed by the other fields with their names.
  ///
  /// - Parameter entry: nil for a version, a branch or a tag.
  private func text(_ value: JSON, _ entry: SpecificationEntry?) -> String {
    let paths = entry?.key.compactMap(\.path) ?? ["name"]
    let keys = Set(exactly: paths)
    var words: [String] = []
    for path in paths {
      words.append(path.split(separator: ".").reduce(Optional(value)) { $0?[String($1)] }.map(RecordWriter.cell) ?? "-")
    }
    for (name, value) in value.object ?? JSONObject() where !keys.contains(name) && !value.isNull {
      words.append("\(name)=\(RecordWriter.cell(value))")
    }
    return words.joined(separator: " ")
  }
}

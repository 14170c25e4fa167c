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
    entries = Dictionary(specification.collections.map { (ExactText($0.name), $0) }) { first, _ in first }
  }

  func write(_ authored: AuthoredChange) throws {
    let change = authored.change
    let kind = change.kind == .insert ? "put" : "del"
    let entry = entries[change.collection]
    guard
      let value = entry.map({ specification.types.json(change.value, $0.structure, options) })
        ?? ModelChanges.json(of: change)
    else { return }
    if options.json {
      var object = JSONObject([
        ("seq", .integer(Int64(change.sequence))), ("op", .string(kind)), ("collection", .string(change.collection)),
        ("value", value),
      ])
      if let writer = authored.writer { object["writer"] = .string(options.text(writer)) }
      if let name = authored.nodeName { object["nodeName"] = .string(name) }
      return try output.line(.object(object))
    }
    let by = authored.writer.map { " (by \(authored.distinctName.map(SafeText.line) ?? options.text($0)))" } ?? ""
    let name = entry == nil ? change.collection + " " : prefix(change.collection)
    try output.line("\(change.sequence) \(kind) \(name)\(text(value, entry))\(by)", hangingBy: 4)
  }

  /// Reports that the changes after `length` are no longer valid, because the order of the newest operations has
  /// changed.
  func truncate(to length: UInt64) throws {
    if options.json {
      try output.line(["op": "truncate", "length": .integer(Int64(length))])
    } else {
      try output.line("\(length) truncate")
    }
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

import ByteCoding
import HyperDB
import JSON
import Registry
import RegistryNode
import ToolKit

/// The brief form of `history`: a line for each change, with its block, its writer, and as much of the record as fits.
///
/// ```text
/// BLOCK  BY  CHANGE
///     4  a   put-order 17 customer=ann item=rice count=0 paid=false
/// ```
final class ChangeList {
  /// The changes appear in parts of this size, since a long history may come slowly from a peer.
  private static let partSize = 100

  private let specification: Specification
  private let options: OutputOptions
  private let entries: [ExactText: SpecificationEntry]
  /// Whether all changes are of a record that the user has named.
  private let isOfOneRecord: Bool
  private let hasWriters: Bool
  private let writerNames: [Fixed32: String]
  private let output = Output.standard()
  private var table: Table
  private var count = 0
  /// The last listed state of the named record, and of its versions and branches, by their collections.
  private var previous: [String: RecordText] = [:]

  /// - Parameter blocks: the blocks that the changes can be in.
  init(
    _ specification: Specification, _ options: OutputOptions, of state: ViewState, in blocks: Range<UInt64>,
    isOfOneRecord: Bool
  ) throws {
    self.specification = specification
    self.options = options
    self.isOfOneRecord = isOfOneRecord
    entries = Dictionary(specification.allCollections.map { (ExactText($0.name), $0) }) { first, _ in first }
    hasWriters = state.writers != nil
    writerNames = ShortName.of(StoredNodeNames.distinct(try state.writers?.names() ?? [:]))
    let writerColumn = hasWriters ? [Table.Column("BY")] : []
    table = Table(layout: [Table.Column("BLOCK", .right)] + writerColumn + [Table.Column("CHANGE", isCut: true)])
    table.widen(0, toFit: "\(blocks.upperBound)")
    if hasWriters { for name in writerNames.values { table.widen(1, toFit: name) } }
    output.atEnd { [self] () throws(ToolError) in try table.writePart(to: output) }
  }

  func write(_ authored: AuthoredChange) throws {
    let writer = authored.writer.map { writerNames[$0] ?? BriefText.shortKey(options.text($0)) } ?? "-"
    let writerCell = hasWriters ? [Table.Cell(writer)] : []
    table.add(cells: [Table.Cell("\(authored.change.sequence)")] + writerCell + [Table.Cell(text(authored.change))])
    count += 1
    if count.isMultiple(of: Self.partSize) { try flush() }
  }

  func flush() throws {
    try table.writePart(to: output)
    try output.flush()
  }

  private func text(_ change: ChangeIterator.Change) -> String {
    var record = record(of: change)
    if isOfOneRecord {
      let before = previous.updateValue(record, forKey: change.collection)
      record = record.contrasted(with: change.kind == .insert ? before : nil)
    }
    return operation(of: change) + " " + record.text(.summary)
  }

  private func record(of change: ChangeIterator.Change) -> RecordText {
    guard let entry = entries[change.collection] else {
      return RecordText(ModelChanges.json(of: change) ?? .null, keyPaths: ["name"])
    }
    let value = specification.types.json(change.value, entry.structure, options)
    return RecordText(value, keyPaths: entry.key.compactMap(\.path))
  }

  /// The name of the call that makes such a change. A collection keeps its namespace if another one has the same name.
  private func operation(of change: ChangeIterator.Change) -> String {
    func lastPart(_ name: String) -> Substring { name.split(separator: "/").last ?? "" }
    let name = lastPart(change.collection)
    let isAmbiguous = entries.values.contains { lastPart($0.name) == name && !$0.name.isExactly(change.collection) }
    return (change.kind == .insert ? "put" : "delete") + (isAmbiguous ? " " + change.collection : "-" + name)
  }
}

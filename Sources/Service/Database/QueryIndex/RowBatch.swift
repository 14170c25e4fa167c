import CompactEncoding
import Database
import HyperDB
import Hyperbee
import IndexEncoder
import JSON
import SystemPackage

/// Collects the rows of consecutive blocks of the view, to be sorted into a run.
struct RowBatch {
  private(set) var blocks: Range<UInt64>
  private(set) var byteCount = 0
  private var rows: [Row] = []
  private let definition: Definition

  init(from start: UInt64, _ definition: Definition) { (blocks, self.definition) = (start..<start, definition) }

  /// Adds the blocks up to a length, or until it has about so many bytes.
  mutating func read(_ bee: Hyperbee, to end: UInt64, byteCount limit: Int) throws {
    var changes = try bee.history(Bounds(gte: Int64(blocks.upperBound), lt: Int64(end)))
    while byteCount < limit, let change = try changes.next() {
      if change.entry.key.first != DatabaseView.notePrefix { try add(change) }
      blocks = blocks.lowerBound..<change.entry.sequence + 1
    }
  }

  private mutating func add(_ change: HistoryIterator.Change) throws {
    let row = try change.kind == .put ? Row(put: change.entry, definition) : Row(key: change.entry.key[...])
    rows.append(row)
    byteCount += 300 + row.byteCount
  }

  func run(treeHash: Fixed32, in file: FileDescriptor?) throws -> Run {
    // Of the changes of one key, the last comes first.
    var order = rows.indices.sorted { a, b in
      let order = compare(rows[a].key, rows[b].key)
      return order == 0 ? a > b : order < 0
    }[...]
    return try Run(Run.Origin(definition: definition.hash, blocks: blocks, treeHash: treeHash), in: file) {
      guard let row = order.popFirst().map({ rows[$0] }) else { return nil }
      order = order.drop { compare(rows[$0].key, row.key) == 0 }
      return row
    }
  }
}

extension Row {
  init(put entry: Hyperbee.Entry, _ definition: Definition) throws {
    guard let value = entry.value else { throw DatabaseError.invalidKey("a key has no value") }
    self.init(key: entry.key[...], value: value[...], size: 1)
    guard let (name, record) = try definition.database.record(key: entry.key, value: value),
      let collection = definition.collections.first(where: { $0.fullName == name })
    else { return }
    (json, text) = (try collection.json(record).utf8()[...], TextSearch.text(of: record)[...])
    (abbreviations, size) = (AbbreviatedKey.all(of: record, in: collection)[...], record.roughSize)
  }
}

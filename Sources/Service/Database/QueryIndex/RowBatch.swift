import CompactEncoding
import Database
import HyperDB
import Hyperbee
import Hypercore
import IndexEncoder
import JSON
import SystemPackage

/// Collects the rows of consecutive blocks of the view, to be sorted into a run.
struct RowBatch {
  private(set) var blocks: Range<UInt64>
  private(set) var byteCount = 0
  private var rows: [Row] = []
  /// The keys of the rows again, side by side, where sorting finds them in the processor's cache.
  private var keys: [UInt8] = []
  private let definition: Definition

  init(from start: UInt64, _ definition: Definition) { (blocks, self.definition) = (start..<start, definition) }

  /// Adds the blocks up to a length, or until it has about so many bytes.
  mutating func read(_ bee: Hyperbee, to end: UInt64, byteCount limit: Int) throws {
    var changes = try bee.history(Bounds(gte: Int64(blocks.upperBound), lt: Int64(end)))
    var isDone = false
    while !isDone {
      // A transaction costs more than reading a block, but a long one would hold up the store's checkpoints.
      try bee.log.reading {
        for _ in 0..<128 {
          guard byteCount < limit, let change = try changes.next() else { return isDone = true }
          try add(change)
        }
      }
    }
  }

  /// Adds those changes of a list that continue the batch, until it has about so many bytes.
  mutating func take(_ list: ChangeList, byteCount limit: Int) throws {
    while byteCount < limit, list.blocks.contains(blocks.upperBound) { try add(list[blocks.upperBound]) }
  }

  private mutating func add(_ change: HistoryIterator.Change) throws {
    if change.entry.key.first != DatabaseView.notePrefix { try addRow(change) }
    blocks = blocks.lowerBound..<change.entry.sequence + 1
  }

  private mutating func addRow(_ change: HistoryIterator.Change) throws {
    let row = try change.kind == .put ? Row(put: change.entry, definition) : Row(key: change.entry.key)
    keys += change.entry.key
    rows.append(row)
    byteCount += 300 + row.byteCount
  }

  func run(treeHash: Fixed32, in file: FileDescriptor?) throws -> Run {
    var order = sortedRows().makeIterator()
    return try Run(Run.Origin(definition: definition.hash, blocks: blocks, treeHash: treeHash), in: file) {
      order.next().map { rows[$0] }
    }
  }

  /// The last change of each key, in the order of the keys.
  private func sortedRows() -> [Int] {
    keys.withUnsafeBytes { keys in
      var start = 0
      var order = rows.enumerated().map { index, row in
        let end = start + row.valueStart - row.keyStart
        return (key: UnsafeRawBufferPointer(rebasing: keys[exchange(&start, with: end)..<end]), row: index)
      }
      order.sort { compare($0.key, $1.key) < 0 }
      return order.indices.filter { $0 + 1 == order.count || compare(order[$0].key, order[$0 + 1].key) != 0 }
        .map { order[$0].row }
    }
  }
}

extension Row {
  init(put entry: Hyperbee.Entry, _ definition: Definition) throws {
    guard let value = entry.value else { throw DatabaseError.invalidKey("a key has no value") }
    if let (name, record) = try definition.database.record(key: entry.key, value: value),
      let collection = definition.collections.first(where: { $0.fullName == name })
    {
      self.init(
        key: entry.key, value: value, json: try collection.json(record).utf8(), text: TextSearch.text(of: record),
        abbreviations: AbbreviatedKey.all(of: record, in: collection), size: record.roughSize)
    } else {
      self.init(key: entry.key, value: value, size: 1)
    }
  }
}

import CompactEncoding
import Definitions
import HyperDB
import Hyperbee
import IndexEncoder

/// What a change of the definition does to the indexes, at once and in the steps of `reindex`.
extension DatabaseView {
  /// How many records or entries of an index one step takes.
  package static let reindexCount = 500

  func replace(_ old: Definition, by new: Definition) throws {
    try setDefinition(new)
    guard old.isRegistry == new.isRegistry else { return }
    let pairs = new.collections.compactMap { now in old.collection(now.fullName).map { (before: $0, now: now) } }
    for (before, now) in pairs
    where before.indexes.count + before.droppedIndexes.count < now.indexes.count + now.droppedIndexes.count {
      if try database().findOne(now.fullName) != nil { try setReindexed(now.id, []) }
    }
    let used = pairs.flatMap(\.before.indexes).map(\.id)
    for id in new.droppedIDs where used.contains(id) { try setReindexed(id, []) }
  }

  func reindex() throws {
    if let collection = try incompleteCollections().first { return try fill(collection) }
    guard let id = try definition().droppedIDs.first(where: { try reindexed($0) != nil }) else { return }
    let entries = try bee.range(Self.keys(of: id), limit: Self.reindexCount).collect()
    let batch = try bee.batch()
    for entry in entries { try batch.delete(entry.key) }
    try batch.flush()
    try setReindexed(id, entries.count < Self.reindexCount ? nil : [])
  }

  private func fill(_ collection: RecordCollection) throws {
    let done = try reindexed(collection.id) ?? []
    let rest = done.isEmpty ? Bounds<Value>() : Bounds(gt: try collection.key(decoding: done))
    let records = try database().find(collection.fullName, rest, limit: Self.reindexCount).collect()
    if collection.isEntries {
      for record in records {
        for index in collection.indexes { try addIfMissing(record, of: collection, to: index) }
      }
    } else {
      // These records carry the version at which they were written, so inserting one again adds it to the newer indexes.
      let transaction = try database().transaction()
      for record in records { try transaction.insert(collection.fullName, record) }
      try transaction.flush()
    }
    try setReindexed(
      collection.id, records.count < Self.reindexCount ? nil : collection.keyBytes(records[records.count - 1]))
  }

  /// - Returns: whether the index lacked the record.
  @discardableResult
  func addIfMissing(_ record: Value, of collection: RecordCollection, to index: RecordCollection.Index) throws -> Bool {
    let schema = try definition().database
    guard let key = try schema.keys(of: index.fullName, .exactly(record)).gte, try bee.get(key) == nil,
      let value = try schema.keys(of: collection.fullName, .exactly(record)).gte
    else { return false }
    try bee.put(key, value)
    return true
  }
}

extension Definition {
  var droppedIDs: [UInt64] {
    (collections.flatMap(\.droppedIndexes).map(\.id) + droppedCollections.flatMap(\.ids)).sorted()
  }
}

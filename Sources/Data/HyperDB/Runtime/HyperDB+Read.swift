public import CompactEncoding
import Hyperbee
import Hypercore
public import IndexEncoder

extension HyperDB {
  /// The record with the key that `query` names; nil when there is none.
  ///
  /// - Parameter name: a collection or an index. For an index, the query must name all fields of its key.
  /// - Throws: ``DatabaseError/unknownIndexOrCollection(_:)``, and errors of the bee.
  public func get(_ name: String, _ query: Value) throws -> Value? {
    try bee.log.reading { try lookUp(name, query) }
  }

  private func lookUp(_ name: String, _ query: Value) throws -> Value? {
    let view = try readable()
    switch schema.names[name] {
    case .collection(let position):
      let plan = schema.collections[position]
      let key = try plan.key.encode(query: query)
      if let update = updates[key] {
        return try update.value.map { .object(try plan.decode(key: key, value: $0).record) }
      }
      return try record(plan, key, in: view)
    case .index(let position):
      let index = schema.indexes[position]
      let plan = schema.collections[index.collection]
      let key = try index.key.encode(query: query)
      if !updates.isEmpty, let overlay = updates.overlay(index: key) {
        guard !overlay.isDelete, let value = overlay.update.value else { return nil }
        return .object(try plan.decode(key: overlay.update.key, value: value).record)
      }
      guard let primary = try view.get(key)?.value else { return nil }
      return try record(plan, primary, in: view)
    case nil: throw DatabaseError.unknownIndexOrCollection(name)
    }
  }

  /// The stored record with a key, without pending changes.
  func record(_ plan: CollectionPlan, _ key: [UInt8], in view: Hyperbee) throws -> Value? {
    guard let value = try view.get(key)?.value else { return nil }
    return .object(try plan.decode(key: key, value: value).record)
  }

  /// The records of a collection or index whose keys lie between partial records, in the order of the keys.
  ///
  /// A bound names the first fields of the key, up to the first one it omits. All keys that begin with these fields are
  /// on the same side of the bound. For example, `.exactly(["type": …])` selects all records of a type.
  ///
  /// When a pending change does not change a record's index key, a search in that index returns the stored record,
  /// without the change. The reference implementation does the same.
  ///
  /// - Parameters:
  ///   - range: the bounds; everything by default. For an index whose map function returns single values, a bound is
  ///     such a value.
  ///   - reverse: whether to start at the upper end.
  ///   - limit: the maximum number of records; nil or negative for all.
  ///   - version: another version of the bee to read, without pending changes.
  /// - Throws: ``DatabaseError/unknownIndex(_:)``, and an `IndexError` for a bound of the wrong type.
  public func find(
    _ name: String, _ range: Bounds<Value> = Bounds(), reverse: Bool = false, limit: Int? = nil,
    at version: UInt64? = nil
  ) throws -> RecordIterator {
    try bee.log.reading { try search(name, range, reverse: reverse, limit: limit, at: version) }
  }

  private func search(
    _ name: String, _ range: Bounds<Value>, reverse: Bool, limit: Int?, at version: UInt64?
  ) throws -> RecordIterator {
    var view = try readable()
    let overlaid = version == nil ? updates : Updates()
    if let version { view = role == .snapshot ? try view.checkout(version) : try bee.checkout(version) }
    switch schema.names[name] {
    case .collection(let position):
      let plan = schema.collections[position]
      return try RecordIterator(
        view, plan, nil, schema.keys(of: name, range), reverse: reverse, limit: limit, overlaid)
    case .index(let position):
      let index = schema.indexes[position]
      return try RecordIterator(
        view, schema.collections[index.collection], index,
        schema.keys(of: name, range), reverse: reverse,
        limit: limit, overlaid)
    case nil: throw DatabaseError.unknownIndex(name)
    }
  }

  /// The first record that ``find(_:_:reverse:limit:at:)`` returns; nil when there is none.
  public func findOne(_ name: String, _ range: Bounds<Value> = Bounds(), reverse: Bool = false) throws -> Value? {
    try bee.log.reading {
      var records = try find(name, range, reverse: reverse, limit: 1)
      return try records.next()
    }
  }

  /// The number of keys in a range; see ``find(_:_:reverse:limit:at:)``. An index may have several keys for one record.
  /// Reads no records.
  public func count(_ name: String, _ range: Bounds<Value> = Bounds()) throws -> Int {
    try bee.log.reading {
      var records = try find(name, range)
      return try records.count()
    }
  }

  /// The number of records of a collection, from the number in an earlier version of the bee. Reads only what has changed
  /// since then. Pending changes are ignored.
  public func count(_ name: String, since earlier: (version: UInt64, count: Int)) throws -> Int {
    try bee.log.reading {
      guard let position = schema.collection(name) else { throw DatabaseError.unknownCollection(name) }
      let keys = try schema.collections[position].key.encode(range: Bounds())
      return try readable().count(keys, since: earlier)
    }
  }

  /// The inserts and deletes of records, in the order of the log.
  ///
  /// - Parameters:
  ///   - range: the bounds of the sequence numbers, as in a bee's history. Negative ones count back from the version.
  ///   - isLive: whether the iterator continues with changes that are appended later.
  public func changes(
    _ range: Bounds<Int64> = Bounds(), reverse: Bool = false, limit: Int? = nil, isLive: Bool = false
  ) throws -> ChangeIterator {
    let view = try readable()
    let history = try (isLive ? bee : view).history(range, reverse: reverse, isLive: isLive)
    return ChangeIterator(schema, history, limit: limit)
  }
}

public import JSON
public import RegistryCalls

/// Fields by their names: the key of a record, or the first fields of a key or an index.
public typealias RecordKey = [String: any Encodable & Sendable]

/// The records of one collection. Unless told otherwise, reads show the node's present state, with writes that are not signed yet.
public struct Records<Record: Codable & Sendable>: Sendable {
  private let database: any DatabaseAccess
  private let form: RecordForm

  init(_ database: any DatabaseAccess, _ form: RecordForm) { (self.database, self.form) = (database, form) }

  /// The same records, whose reads show such a state.
  public func reading(_ consistency: Consistency) -> Records { Records(database.reading(consistency), form) }

  /// The same records, whose writes count once: the same write with the same key, at any node, has no further effect.
  public func once(_ key: String) -> Records { Records(database.once(key), form) }

  /// The same. `onReplay` is called before a write returns or throws whose outcome is that of an earlier one.
  public func once(_ key: String, onReplay: @escaping @Sendable () -> Void) -> Records {
    Records(database.once(key, onReplay: onReplay), form)
  }

  /// The record with a key; nil when there is none.
  public func get(_ key: RecordKey) async throws -> Record? {
    let reply = try await database.call("get-\(form.name)", json: RecordEncoder.json(key))
    return reply.isNull ? nil : try form.value(reply)
  }

  /// Adds a record, or replaces the one with its key.
  @discardableResult
  public func put(
    _ record: Record, if condition: RecordChange.Condition? = nil, wait: WriteWait = .stored
  ) async throws -> JSON {
    if let condition { return try await database.write([.put(record, in: form.name, if: condition)], wait: wait) }
    return try await database.send("put-\(form.name)", RecordEncoder.json(record), wait)
  }

  /// Deletes the record with a key, if there is one.
  @discardableResult
  public func delete(
    _ key: RecordKey, if condition: RecordChange.Condition? = nil, wait: WriteWait = .stored
  ) async throws -> JSON {
    if let condition { return try await database.write([.delete(key, in: form.name, if: condition)], wait: wait) }
    return try await database.send("delete-\(form.name)", RecordEncoder.json(key), wait)
  }

  /// The records within bounds, in the order of their keys or of an index. They are fetched page by page.
  public func list(
    index: String? = nil, eq: RecordKey? = nil, gt: RecordKey? = nil, gte: RecordKey? = nil, lt: RecordKey? = nil,
    lte: RecordKey? = nil, reverse: Bool = false
  ) -> List {
    List(records: self) {
      var query = JSONObject([("reverse", .bool(reverse))])
      query["index"] = index.map { .string($0) }
      for case (let name, let bound?) in [("eq", eq), ("gt", gt), ("gte", gte), ("lt", lt), ("lte", lte)] {
        query[name] = try RecordEncoder.json(bound)
      }
      return query
    }
  }

  public struct List: AsyncSequence, Sendable {
    let records: Records
    let query: @Sendable () throws -> JSONObject

    public func makeAsyncIterator() -> Iterator { Iterator(list: self) }

    public struct Iterator: AsyncIteratorProtocol {
      let list: List
      var page: ArraySlice<JSON> = []
      /// Where the next page begins: null at first, and nil after the last one.
      var after: JSON? = JSON.null

      public mutating func next() async throws -> Record? {
        while page.isEmpty {
          guard let place = after else { return nil }
          var query = try list.query()
          if !place.isNull { query["after"] = place }
          let reply = try await list.records.database.call("list-\(list.records.form.name)", json: .object(query))
          page = (reply["records"]?.array ?? [])[...]
          after = reply["next"]
        }
        return try list.records.form.value(page.removeFirst())
      }
    }
  }
}

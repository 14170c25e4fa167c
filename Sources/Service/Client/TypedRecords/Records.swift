public import JSON
import ProtomuxRPC
public import RegistryCalls
import RegistryClient

/// Fields by their names: the key of a record, or the first fields of a key or an index.
public typealias RecordKey = [String: any Encodable & Sendable]

/// The records of one collection. Unless told otherwise, writes return when they are signed, and reads are current.
public struct Records<Record: Codable & Sendable>: Sendable {
  let database: ConfiguredAccess
  let name: String

  init(_ database: some DatabaseAccess, _ name: String) {
    (self.database, self.name) = (ConfiguredAccess(database), name)
  }

  /// The same records, whose reads show such a state.
  public func reading(_ consistency: Consistency) -> Records { Records(database.reading(consistency), name) }

  /// The same records, whose writes count once: the same write with the same key, at any node, has no further effect.
  ///
  /// - Parameters:
  ///   - onReplay: called before a write returns or throws the outcome of an earlier attempt.
  ///   - onExpectedRefusal: called before a write returns that a node without a majority has stored although its own records
  ///     refuse it. Such a node stores the write because the final order decides.
  public func once(
    _ key: String, onReplay: @escaping @Sendable () -> Void = {}, onExpectedRefusal: (@Sendable () -> Void)? = nil
  ) -> Records {
    Records(database.once(key, onReplay: onReplay, onExpectedRefusal: onExpectedRefusal), name)
  }

  func withShape<R>(_ wait: WriteWait = .auto, _ body: (Shape) throws -> R) async throws -> R {
    try await database.withDefinition(wait) { try body(Shape(collection: name, in: $0)) }
  }

  /// The record with a key; nil when there is none.
  public func get(_ key: RecordKey) async throws -> Record? {
    try await UnconfirmedRead.converting {
      try await database.read("get-\(name)", withShape { try $0.json(key) })
    } with: { reply in
      reply.isNull ? nil : try await withShape { try $0.value(reply, as: Record.self) }
    }
  }

  /// Adds a record, or replaces the one with its key. Fields that the type lacks keep their stored values.
  @discardableResult
  public func put(
    _ record: Record, if condition: RecordChange.Condition? = nil, wait: WriteWait = .auto
  ) async throws -> JSON {
    try await database.commit([.put(record, in: name, if: condition)], wait, as: .put)
  }

  /// The same, which returns the record with the fields that the node has filled in.
  public func put<Stored: Decodable>(_ record: Record, returning type: Stored.Type) async throws -> Stored {
    try await written(database.commit([.put(record, in: name)], .auto, as: .returningRecords), as: type)
  }

  func write<Stored: Decodable>(patch: JSON, returning type: Stored.Type) async throws -> Stored {
    let request: JSON = ["changes": [["patch": .string(name), "record": patch]], WrittenRecords.flag: true]
    return try await written(database.send(NodeMethod.write.rawValue, request, .auto), as: type)
  }

  private func written<Stored: Decodable>(_ answer: JSON, as type: Stored.Type) async throws -> Stored {
    let reply = try await database.reply(after: answer)
    guard let stored = reply["records"]?[0] else { throw RecordError(WrittenRecords.missingText) }
    return try await withShape { try $0.value(stored, as: type) }
  }

  /// Changes the record with a key, and keeps the fields that the type lacks. If another write comes first, `body` runs again.
  ///
  /// - Returns: the new record.
  /// - Throws: what `body` throws, and an error with the code `NO_SUCH_RECORD`.
  @discardableResult
  public func update(
    _ key: RecordKey, wait: WriteWait = .auto, _ body: (inout Record) throws -> Void
  ) async throws -> Record {
    try await database.update(withShape { try $0.json(key) }, in: name, wait, body)
  }

  /// Deletes the record with a key, if there is one.
  @discardableResult
  public func delete(
    _ key: RecordKey, if condition: RecordChange.Condition? = nil, wait: WriteWait = .auto
  ) async throws -> JSON {
    if let condition { return try await database.commit([.delete(key, in: name, if: condition)], wait) }
    return try await database.send("delete-\(name)", withShape { try $0.json(key) }, wait)
  }

  /// The records within bounds, in the order of their keys or of an index. They are fetched page by page, from one state.
  public func list(
    index: String? = nil, eq: RecordKey? = nil, gt: RecordKey? = nil, gte: RecordKey? = nil, lt: RecordKey? = nil,
    lte: RecordKey? = nil, reverse: Bool = false
  ) -> List {
    List(records: self) { shape in
      var query = JSONObject([("reverse", .bool(reverse))])
      query["index"] = index.map { .string($0) }
      for case (let name, let bound?) in [("eq", eq), ("gt", gt), ("gte", gte), ("lt", lt), ("lte", lte)] {
        query[name] = try shape.json(bound)
      }
      return query
    }
  }

  public struct List: AsyncSequence, Sendable {
    let records: Records
    var maximumCount = Int.max
    let query: @Sendable (Shape) throws -> JSONObject

    /// Only the first records of this list.
    public func limit(_ count: Int) -> List {
      List(records: records, maximumCount: Swift.max(0, Swift.min(count, maximumCount)), query: query)
    }

    /// Only the records that fulfil these, too. The node uses an index if one fits.
    public func `where`(_ conditions: FieldCondition...) -> List {
      changing { query, shape in
        query["where"] = .array(
          try (query["where"]?.array ?? [])
            + conditions.map { [.string($0.field), .string($0.comparison.sign), try $0.json(shape)] })
      }
    }

    /// Only the records in which all these words occur, whatever their case.
    public func search(_ words: String) -> List { changing { query, _ in query["search"] = .string(words) } }

    /// The same records in the order of some fields; `reverse` of the list turns it round.
    public func sorted(by fields: String...) -> List {
      changing { query, _ in query["sort"] = .array(fields.map { .string($0) }) }
    }

    /// The records as they were at the position of ``Records/changes(after:)``, so that its changes follow them exactly.
    public func at(_ position: String) -> List { changing { query, _ in query["at"] = .string(position) } }

    /// How the node would find the records.
    public func explain() async throws -> JSON {
      try await ask(["explain": .object(records.withShape(.auto, query))], .local)
    }

    private func changing(_ change: @escaping @Sendable (inout JSONObject, Shape) throws -> Void) -> List {
      List(records: records, maximumCount: maximumCount) { shape in
        var object = try query(shape)
        try change(&object, shape)
        return object
      }
    }

    /// The number of records, which the node counts.
    public func count() async throws -> Int {
      var pages = try await pages(onlyCounts: true)
      do { while try await advance(&pages) != nil {} } catch is UnconfirmedRead {
        throw UnconfirmedRead(try await ownState.count())
      }
      return pages.count
    }

    /// The same list in the node's own state.
    private var ownState: List { List(records: records.reading(.local), maximumCount: maximumCount, query: query) }

    fileprivate func pages(onlyCounts: Bool = false) async throws -> ListPages {
      let query = try await records.withShape(.auto, query)
      // Without an index, each sorted page costs as much as the whole list.
      let size = query["sort"] == nil ? Query.defaultLimit : Query.maximumLimit
      return ListPages(
        query, limit: maximumCount, pageSize: onlyCounts ? nil : size, records.database.options.consistency)
    }

    /// Makes the next call, and returns its records; nil at the end of the list.
    fileprivate func advance(_ pages: inout ListPages) async throws -> ArraySlice<JSON>? {
      do {
        switch pages.call {
        case .page(let request)?, .position(let request)?:
          return pages.take(try await ask(request, pages.callConsistency))
        case .signatures?: return pages.take(try await records.database.read(NodeMethod.waitSigned.rawValue))
        case nil: return nil
        }
      } catch let error as RPCError {
        guard pages.recover(from: FailureCode(error.cause?.code)) else { throw error }
        return []
      } catch is UnconfirmedRead {
        throw UnconfirmedRead(ownState)
      }
    }

    private func ask(_ request: JSON, _ consistency: Consistency) async throws -> JSON {
      try await records.database.read("list-\(records.name)", request, consistency)
    }

    public func makeAsyncIterator() -> Iterator { Iterator(list: self) }

    public struct Iterator: AsyncIteratorProtocol {
      let list: List
      /// Nil before the first call.
      var pages: ListPages?
      var page: ArraySlice<JSON> = []

      public mutating func next() async throws -> Record? {
        try Task.checkCancellation()
        while page.isEmpty {
          var current = if let pages { pages } else { try await list.pages() }
          guard let records = try await list.advance(&current) else { return nil }
          (pages, page) = (current, records)
        }
        let json = page.removeFirst()
        return try await list.records.withShape { try $0.value(json, as: Record.self) }
      }
    }
  }
}

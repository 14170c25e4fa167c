package import CompactEncoding
package import JSON
package import SchemaJSON

/// A put or a delete of one record, and what must hold for it at its place in the order.
package struct Change: Sendable {
  package enum Kind: String, Sendable { case put, delete }

  package enum Condition: Sendable {
    case absent
    /// The record is as it was read.
    case unchanged(Value)
  }

  package let kind: Kind
  package let collection: RecordCollection
  /// The record; for a delete, its key.
  package let value: Value
  package var condition: Condition?

  package init(_ kind: Kind, _ collection: RecordCollection, _ value: Value, if condition: Condition? = nil) {
    (self.kind, self.collection, self.value, self.condition) = (kind, collection, value, condition)
  }

  /// Whether another order of the log entries can refuse it.
  package var mayBeRefused: Bool { condition != nil || kind == .put && collection.indexes.contains(where: \.isUnique) }

  /// The same bytes for all changes of one record.
  package func target() throws -> [UInt8] { try prefixed(collection.id, collection.keyBytes(value)) }

  /// The operation `put-C` or `delete-C`, which has no condition.
  func message() throws -> [UInt8] {
    try kind == .put
      ? prefixed(collection.putID, collection.bytes(value)) : prefixed(collection.deleteID, collection.keyBytes(value))
  }

  /// The position of the first change of a record that an earlier one changes, too.
  static func repetition(in changes: [Change]) throws -> Int? {
    var targets: Set<[UInt8]> = []
    return try changes.count < 2 ? nil : changes.firstIndex { try !targets.insert($0.target()).inserted }
  }

  package func json() throws -> JSON {
    var object = JSONObject([(kind.rawValue, .string(collection.name))])
    if kind == .put {
      object["record"] = try collection.json(value)
    } else {
      object["key"] = try collection.keyJSON(value)
    }
    switch condition {
    case .absent: object["ifAbsent"] = true
    case .unchanged(let record): object["ifUnchanged"] = try collection.json(record)
    case nil: break
    }
    return .object(object)
  }
}

extension Definition {
  /// Reads `{"changes": […]}`: the request of `write`, and the answer of a program.
  package func changes(_ json: JSON) throws(FormError) -> [Change] {
    guard let items = try json.members(["changes"])["changes"]?.array else { throw FormError("changes is not a list") }
    var changes: [Change] = []
    for (index, item) in items.enumerated() {
      do { changes.append(try change(item)) } catch { throw error.inside("changes[\(index)]") }
    }
    if let index = try? Change.repetition(in: changes) {
      throw FormError("an earlier change is about the same record").inside("changes[\(index)]")
    }
    return changes
  }

  private func change(_ json: JSON) throws(FormError) -> Change {
    let kind: Change.Kind = json["delete"] == nil ? .put : .delete
    let member = kind == .put ? "record" : "key"
    _ = try json.members([kind.rawValue, member, "ifAbsent", "ifUnchanged"])
    let collection = try collection(named: json[kind.rawValue])
    guard
      let value = try json.read(
        member,
        { (item) throws(FormError) in
          try kind == .put ? collection.record(item) : collection.key(item)
        })
    else { throw FormError("the member \(member) is missing") }
    let read = try json.read("ifUnchanged") { (item) throws(FormError) in try collection.record(item) }
    guard let read else { return Change(kind, collection, value, if: try json.flag("ifAbsent") ? .absent : nil) }
    guard try !json.flag("ifAbsent") else { throw FormError("only one of ifAbsent and ifUnchanged can be given") }
    guard (try? collection.keyBytes(read) == collection.keyBytes(value)) == true else {
      throw FormError("it has another key than the \(member)").inside("ifUnchanged")
    }
    return Change(kind, collection, value, if: .unchanged(read))
  }

  package func collection(named name: JSON?) throws(FormError) -> RecordCollection {
    if let found = name?.string.flatMap({ collection($0) }) { return found }
    throw FormError(
      "there is no collection \(name ?? .null); there are: \(collections.map(\.name).joined(separator: ", "))")
  }
}

func prefixed(_ number: UInt64, _ bytes: [UInt8]) -> [UInt8] {
  Writer.bytes(count: uintSize(number) + bytes.count) {
    $0.uint(number)
    $0.raw(bytes)
  }
}

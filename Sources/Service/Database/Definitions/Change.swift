package import CompactEncoding
package import JSON
package import SchemaJSON

/// A put, a patch or a delete of one record, and what must hold for it at its place in the order.
package struct Change: Sendable {
  package enum Kind: String, Sendable { case put, patch, delete }

  package enum Condition: Sendable {
    case absent
    /// The record is as it was read.
    case unchanged(Value)
  }

  package internal(set) var kind: Kind
  package let collection: RecordCollection
  /// The record; for a delete, its key; for a patch, its key and the values to set.
  package let value: Value
  package var condition: Condition?
  var steps: [PatchStep] = []
  /// The record with a blank ``Stamp``, if one has completed it.
  var asked: Value?

  package init(_ kind: Kind, _ collection: RecordCollection, _ value: Value, if condition: Condition? = nil) {
    (self.kind, self.collection, self.value, self.condition) = (kind, collection, value, condition)
  }

  /// Reads a record, a patch or a key.
  ///
  /// - Parameter stamp: nil for the answer of a program.
  package init(_ kind: Kind, _ json: JSON, in collection: RecordCollection, _ stamp: Stamp?) throws(FormError) {
    if stamp != nil { try collection.requireExact(json, kind) }
    switch kind {
    case .delete: self.init(.delete, collection, try collection.key(json))
    case .patch: self = try collection.patch(json)
    case .put:
      self.init(.put, collection, try collection.record(stamp?.completing(json, of: collection) ?? json))
      guard collection.fills.keys.contains(where: { json[$0.text]?.isNull != false }), stamp != nil else { return }
      asked = .some(try collection.record(Stamp.blank.completing(json, of: collection)))
    }
  }

  /// Whether another order of the log entries can refuse it.
  package var mayBeRefused: Bool {
    condition != nil || kind == .patch || kind == .put && collection.hasUniqueIndex || collection.isDropped
  }

  /// Whether doing it twice can differ from doing it once.
  package var isRepeatable: Bool { condition == nil && kind != .patch && (asked == .none || !collection.fillsKey) }

  /// The name of the entry that it deletes in a registry.
  package var deletedModel: String? { kind == .delete && collection.isEntries ? value["name"].string : nil }

  /// The same bytes for all changes of one record.
  package func target() throws -> [UInt8] { try prefixed(collection.id, collection.keyBytes(value)) }

  /// The operation `put-C` or `delete-C`, which has no condition.
  func message() throws -> [UInt8] {
    try kind != .delete
      ? prefixed(collection.putID, collection.bytes(value)) : prefixed(collection.deleteID, collection.keyBytes(value))
  }

  /// The position of the first change of a record that an earlier one changes, too.
  static func repetition(in changes: [Change]) throws -> Int? {
    var targets: Set<[UInt8]> = []
    return try changes.count < 2 ? nil : changes.firstIndex { try !targets.insert($0.target()).inserted }
  }

  package func json() throws -> JSON {
    var object = JSONObject([(kind.rawValue, .string(collection.name))])
    switch kind {
    case .put: object["record"] = try collection.request(collection.json(value), kind)
    case .patch: object["record"] = try collection.request(patchJSON(), kind)
    case .delete: object["key"] = try collection.keyJSON(value)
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
  ///
  /// - Parameter stamp: nil for a program, which neither patches nor leaves fields to the node.
  package func changes(_ json: JSON, _ stamp: Stamp?) throws(FormError) -> [Change] {
    let known = ["changes"] + (stamp != nil && json[WrittenRecords.flag] != .none ? [WrittenRecords.flag] : [])
    guard let items = try json.members(known)["changes"]?.array else {
      throw FormError("the field \"changes\" must be a list")
    }
    var changes: [Change] = []
    for (index, item) in items.enumerated() {
      do { changes.append(try change(item, stamp)) } catch { throw error.inside("changes[\(index)]") }
    }
    if let index = try? Change.repetition(in: changes) {
      throw FormError("an earlier change in this write affects the same record").inside("changes[\(index)]")
    }
    return changes
  }

  private func change(_ json: JSON, _ stamp: Stamp?) throws(FormError) -> Change {
    let kind: Change.Kind = json["delete"] != nil ? .delete : json["patch"] != nil && stamp != nil ? .patch : .put
    let member = kind == .delete ? "key" : "record"
    _ = try json.members([kind.rawValue, member, "ifAbsent", "ifUnchanged"])
    let collection = try collection(named: json[kind.rawValue])
    // A caller that writes back what it has read passes on the stored dates, however odd they are.
    let keepsDates = stamp != nil && kind == .put && json["ifUnchanged"].map { collection.hasOddDate($0) } == true
    let given = try json.read(member) { (item) throws(FormError) in
      try Change(kind, keepsDates ? collection.withDatesAsText(item) : item, in: collection, stamp)
    }
    guard var change = given else { throw FormError("the field \(member) is missing") }
    if try json.flag("ifAbsent") { change.condition = .absent }
    guard let read = try json.read("ifUnchanged", collection.record) else { return change }
    guard change.condition == nil else { throw FormError("only one of ifAbsent and ifUnchanged can be given") }
    guard (try? collection.keyBytes(read) == collection.keyBytes(change.value)) == true else {
      throw FormError("this record must have the same key as the field \"\(member)\" of the change").inside(
        "ifUnchanged")
    }
    change.condition = .unchanged(read)
    return change
  }

  package func collection(named name: JSON?) throws(FormError) -> RecordCollection {
    if let found = name?.string.flatMap({ collection($0) }) { return found }
    throw FormError(
      "there is no collection \(name ?? .null); the collections are: "
        + "\(collections.map(\.name).joined(separator: ", "))")
  }
}

package func prefixed(_ number: UInt64, _ bytes: [UInt8]) -> [UInt8] {
  Writer.bytes(count: uintSize(number) + bytes.count) {
    $0.uint(number)
    $0.raw(bytes)
  }
}

import CompactEncoding
import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient

/// A node replaces and compares whole records, and a program's type may lack fields. So such writes begin with a read.
extension ConfiguredAccess {
  /// - Parameter form: how to send the changes.
  func commit(_ changes: [RecordChange], _ wait: WriteWait, as form: CommitForm = .write) async throws -> JSON {
    let (definition, items, keys) = try await withDefinition(wait) { definition in
      (
        definition, try changes.map { try $0.json(in: definition, stored: .none) },
        try changes.enumerated().compactMap { index, change in try change.keyToRead(in: definition).map { (index, $0) }
        }
      )
    }
    let asked = form.call(items)
    guard !keys.isEmpty else { return try await send(asked.method, asked.request, wait) }
    // A caller that does not wait would not learn of a failed condition. A registry may have followers that know no conditions.
    func isGuarded(_ change: RecordChange) -> Bool {
      wait != .stored && definition.collection(change.collection)?.isEntries == false
    }
    func request(_ consistency: Consistency) async throws -> (items: [JSON], holds: Bool) {
      let stored: [Int: JSON] = try await withThrowingTaskGroup(of: (Int, JSON).self) { group in
        for (index, key) in keys {
          let name = definition.collection(changes[index].collection)?.name ?? ""
          group.addTask { (index, try await readEvenIfUnconfirmed("get-\(name)", key, consistency)) }
        }
        return try await group.reduce(into: [:]) { $0[$1.0] = .some($1.1) }
      }
      var (items, holds) = (items, true)
      for (index, found) in stored {
        let change = changes[index]
        guard change.hasCondition, let collection = definition.collection(change.collection) else {
          items[index] = try change.json(in: definition, keeping: found, isGuarded: isGuarded(change))
          continue
        }
        items[index] = try change.json(in: definition, stored: found.isNull ? .none : .some(found))
        let wanted = items[index]["ifUnchanged"] ?? .null
        let isEqual = try? collection.bytes(collection.record(wanted)) == collection.bytes(collection.record(found))
        if wanted != found, isEqual != true { holds = false }
      }
      return (items, holds)
    }
    if let key = options.once?.key {
      // The first outcome stays, so there is only one attempt.
      var access = self
      access.options.resolvedID =
        (try? WriteKey(key).id(of: .changes(definition.changes(["changes": .array(items)], .blank))))
        ?? WriteID(key: Array(key.utf8), method: asked.method, request: asked.request.utf8())
      let call = try await form.call(request(wait.consistency).items)
      return try await access.send(call.method, call.request, asked: asked.request, wait)
    }
    // Without a condition, nothing would notice a stale read.
    let isChecked = keys.allSatisfy { changes[$0.0].hasCondition || isGuarded(changes[$0.0]) }
    var next = try await request(isChecked ? .local : wait.consistency)
    while true {
      let call = form.call(next.items)
      do { return try await send(call.method, call.request, wait) } catch let error as RPCError
        where error.kind == .conditionFailed
      {
        // Only a field that the program lacks may have changed since the read.
        let failed = exchange(&next, with: try await request(.local))
        guard next.holds, next.items != failed.items else { throw error }
      }
    }
  }

  enum CommitForm {
    case write
    /// One put, which needs the method `write` only if it has a condition.
    case put
    case returningRecords

    fileprivate func call(_ items: [JSON]) -> (method: String, request: JSON) {
      if self == .put, items[0].object?.count == 2, let name = items[0]["put"]?.string {
        return ("put-\(name)", items[0]["record"] ?? .null)
      }
      var request = JSONObject([("changes", .array(items))])
      if self == .returningRecords { request[WrittenRecords.flag] = true }
      return (NodeMethod.write.rawValue, .object(request))
    }
  }

  /// Reads a record, changes it, and writes it unless another write has come first. In that case it begins again.
  func update<Record: Codable>(
    _ key: JSON, in name: String, _ wait: WriteWait, _ body: (inout Record) throws -> Void
  ) async throws -> Record {
    guard options.once == nil else {
      throw RecordError(
        "an update cannot be made idempotent, because each retry reads the record again and "
          + "may send a different write; use an operation of the schema instead")
    }
    var (failed, repeatCount) = (JSON.null, 0)
    while true {
      var stored = try await read("get-\(name)", key, .local)
      if stored.isNull, wait != .stored { stored = try await read("get-\(name)", key, wait.consistency) }
      guard !stored.isNull else {
        throw RPCError.requestFailed(.init("There is no \(name) \(key)", code: FailureCode.noSuchRecord.rawValue))
      }
      let old: Record = try await withDefinition(wait) { try Shape(collection: name, in: $0).value(stored) }
      var new = old
      try body(&new)
      let change = try await withDefinition(wait) { definition -> JSON in
        let shape = Shape(collection: name, in: definition)
        // Read again, since the type may be a class.
        let before = try RecordEncoder(shape.value(stored, as: Record.self), as: shape)
        let record = try RecordEncoder(new, as: shape).replacing(before, in: stored)
        return ["put": .string(name), "record": record, "ifUnchanged": stored]
      }
      do {
        _ = try await send(NodeMethod.write.rawValue, ["changes": [change]], wait)
        return new
      } catch let error as RPCError where error.kind == .conditionFailed {
        // A record may be changed back. But if it never differs, the node cannot match it.
        repeatCount = exchange(&failed, with: stored) == stored ? repeatCount + 1 : 0
        if repeatCount == Self.maximumRepeatCount { throw error }
      }
    }
  }

  private static let maximumRepeatCount = 10
}

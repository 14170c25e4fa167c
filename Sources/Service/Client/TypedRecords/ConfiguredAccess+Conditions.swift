import CompactEncoding
import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient

/// A node compares whole records, and a program's type may lack fields. So its writes with conditions begin with a read.
extension ConfiguredAccess {
  func commit(_ changes: [RecordChange], _ wait: WriteWait) async throws -> JSON {
    let method = NodeMethod.write.rawValue
    let (definition, asked) = try await withDefinition(wait) { ($0, try RecordChange.json(changes, in: $0)) }
    let keys: [(index: Int, method: String, key: JSON)] = changes.enumerated().compactMap { index, change in
      guard let collection = definition.collection(change.collection),
        let key = asked["changes"]?[index]?["ifUnchanged"].flatMap({ try? collection.key(in: $0) })
      else { return nil }
      return (index, DatabaseMethod.get(collection).name, key)
    }
    guard !keys.isEmpty else { return try await send(method, asked, wait) }
    func request(_ consistency: Consistency) async throws -> (json: JSON, holds: Bool) {
      let stored: [Int: JSON] = try await withThrowingTaskGroup(of: (Int, JSON).self) { group in
        for (index, method, key) in keys {
          group.addTask { (index, try await readEvenIfUnconfirmed(method, key, consistency)) }
        }
        return try await group.reduce(into: [:]) { $0[$1.0] = $1.1.isNull ? nil : $1.1 }
      }
      let json = try RecordChange.json(changes, in: definition, stored: stored)
      let holds = keys.allSatisfy { index, _, _ in
        guard let collection = definition.collection(changes[index].collection), let found = stored[index],
          let wanted = json["changes"]?[index]?["ifUnchanged"]
        else { return false }
        return wanted == found
          || (try? collection.bytes(collection.record(wanted)) == collection.bytes(collection.record(found))) == true
      }
      return (json, holds)
    }
    if let key = options.once?.key {
      // The first outcome stays, so there is only one attempt.
      var access = self
      access.options.resolvedID =
        (try? WriteKey(key).id(of: .changes(definition.changes(asked, .blank))))
        ?? WriteID(key: Array(key.utf8), method: method, request: asked.utf8())
      return try await access.send(method, request(wait.consistency).json, asked: asked, wait)
    }
    var next = try await request(.local)
    while true {
      do { return try await send(method, next.json, wait) } catch let error as RPCError
        where error.kind == .conditionFailed
      {
        // Only a field that the program lacks may have changed since the read.
        let failed = exchange(&next, with: try await request(.local))
        guard next.holds, next.json != failed.json else { throw error }
      }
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

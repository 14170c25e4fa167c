package import CompactEncoding
import HypercoreCrypto
import Hyperdispatch
import Hyperschema
package import JSON
import SchemaJSON

/// What a writer appends to its log: `uint` id ‖ request (docs/reference/formats/databases.md).
package enum DatabaseOperation: Sendable {
  /// The operations that all databases have, by their ids. The others are listed in the ``Definition``.
  package enum Common: UInt64, CaseIterable, Sendable {
    case addWriter = 0
    case removeWriter = 2
    case replaceIndexers = 4
    case write, addPlainWriter, setSchema, reindex
    case once = 14
    case rewrite
    /// Descriptions can give their operations the ids from 16 to a million.
    case edit = 0x10_0000
    case extend
    case mergeEdit = 0x10_0003
    case eraseReplies
    case configure
    case drop
    case resolve
    case forgetRefusals

    package var name: String {
      switch self {
      case .addWriter: "add-writer"
      case .removeWriter: "remove-writer"
      case .replaceIndexers: "replace-indexers"
      case .write: "write"
      case .addPlainWriter: "add-plain-writer"
      case .setSchema: "set-schema"
      case .reindex: "reindex"
      case .once: "once"
      case .rewrite: "rewrite"
      case .edit: "edit"
      case .extend: "extend"
      case .mergeEdit: "merge-edit"
      case .eraseReplies: "erase-replies"
      case .configure: "configure"
      case .drop: "drop"
      case .resolve: "resolve"
      case .forgetRefusals: "forget-refusals"
      }
    }
  }

  /// The keys of writers are buffers of any length. Only 32 bytes count.
  case addWriter([UInt8])
  case addPlainWriter([UInt8])
  case removeWriter([UInt8])
  case replaceIndexers([Fixed32], systemKey: Fixed32, systemLength: UInt64)
  /// `put-C` or `delete-C`.
  case change(Change)
  /// Changes of which all hold, or none.
  case write([Change])
  /// The same with patches. Unique indexes are judged as they would be afterwards.
  case edit([Change])
  /// The same with merges, and conditions on fields of any type. If it `replies`, it notes its ``WrittenRecords``.
  case mergeEdit([Change], replies: Bool)
  /// `parent` is the hash of the definition that the text replaces; zeros for the first one.
  case setSchema(parent: Fixed32, text: [UInt8])
  /// The same for a registry, which ignores that one.
  case extend(parent: Fixed32, text: [UInt8])
  /// The same for any database, by a text that drops one collection. `records` is the hash that these must have, or empty.
  case drop(parent: Fixed32, text: [UInt8], records: [UInt8])
  /// One step of putting old records into new indexes, or of emptying a dropped index or collection.
  case reindex
  case program(Definition.Program, request: [UInt8])
  /// Only the registry has these.
  case model(ModelOperation)
  case once(OnceOperation)
  /// Keys of the bee to write again with the values that they have, so that the tree leaves their old blocks.
  case rewrite([[UInt8]])
  /// Keys of the bee to delete, if they are those of replies.
  case eraseReplies([[UInt8]])
  /// Keys of the bee to delete, if they are those of refusals.
  case forgetRefusals([[UInt8]])
  case configure(SettingOperation)
  /// Ends a conflict, unless it has ended before. The message is the operation that repairs it, or empty for a dismissal.
  case resolve(ConflictID, message: [UInt8])

  /// Whether it may be a part of ``once(_:)``, which must not change what its other parts mean.
  package var changesOnlyRecords: Bool {
    switch self {
    case .change, .write, .edit, .mergeEdit, .program, .model, .resolve: true
    default: false
    }
  }

  /// The names from which it takes versions in a registry; nil for an operation of another kind.
  package var modelsAtStake: [String]? {
    func names(_ changes: [Change]) -> [String] {
      changes.compactMap(\.deletedModel)
    }
    return switch self {
    case .change(let change) where change.deletedModel != nil: names([change])
    case .write(let changes): names(changes)
    case .model(.deleteVersion(let name, _)), .model(.renameModel(let name, _)): [name]
    default: nil
    }
  }

  package func encoded() throws -> [UInt8] {
    func message(_ id: Common, _ parts: [UInt8]...) -> [UInt8] { prefixed(id.rawValue, Array(parts.joined())) }
    func counted(_ bytes: [UInt8]) -> [UInt8] { prefixed(UInt64(bytes.count), bytes) }
    switch self {
    case .addWriter(let key): return message(.addWriter, counted(key))
    case .addPlainWriter(let key): return message(.addPlainWriter, counted(key))
    case .removeWriter(let key): return message(.removeWriter, counted(key))
    case .replaceIndexers(let keys, let system, let length):
      return message(
        .replaceIndexers, prefixed(UInt64(keys.count), keys.flatMap(\.bytes)), system.bytes, prefixed(length, []))
    case .change(let change): return try change.message()
    case .write(let changes), .edit(let changes), .mergeEdit(let changes, _):
      let isEdit = if case .write = self { false } else { true }
      var bytes = prefixed(UInt64(changes.count), [])
      for change in changes {
        bytes += counted(try change.message())
        switch change.condition {
        case nil: bytes.append(0)
        case .absent: bytes.append(1)
        case .unchanged(let record): bytes += [2] + counted(try change.collection.bytes(record))
        }
        if isEdit { bytes += try change.encodedSteps() }
      }
      if case .mergeEdit(_, let replies) = self { return message(.mergeEdit, bytes, [replies ? 1 : 0]) }
      return message(isEdit ? .edit : .write, bytes)
    case .setSchema(let parent, let text): return message(.setSchema, parent.bytes, counted(text))
    case .extend(let parent, let text): return message(.extend, parent.bytes, counted(text))
    case .drop(let parent, let text, let records): return message(.drop, parent.bytes, counted(text), counted(records))
    case .reindex: return message(.reindex)
    case .program(let program, let request): return prefixed(program.id, request)
    case .model(let operation): return operation.encoded()
    case .configure(let operation): return message(.configure, operation.encoded())
    case .resolve(let conflict, let repair): return message(.resolve, conflict.bytes, counted(repair))
    case .once(let operation): return message(.once, operation.encoded())
    case .rewrite(let keys): return message(.rewrite, prefixed(UInt64(keys.count), keys.flatMap(counted)))
    case .forgetRefusals(let keys): return message(.forgetRefusals, prefixed(UInt64(keys.count), keys.flatMap(counted)))
    case .eraseReplies(let keys): return message(.eraseReplies, prefixed(UInt64(keys.count), keys.flatMap(counted)))
    }
  }
}

extension Definition {
  /// Reads an operation; nil when the database has none with its id. Ignores trailing bytes.
  package func operation(_ message: [UInt8]) throws -> DatabaseOperation? {
    var reader = Reader(message.span.bytes)
    let id = try reader.uint()
    func keys(_ reader: inout Reader) throws -> [[UInt8]] {
      var keys: [[UInt8]] = []
      for _ in 0..<(try reader.count()) { keys.append(try reader.buffer()) }
      return keys
    }
    switch DatabaseOperation.Common(rawValue: id) {
    case .addWriter: return .addWriter(try reader.buffer())
    case .addPlainWriter: return .addPlainWriter(try reader.buffer())
    case .removeWriter: return .removeWriter(try reader.buffer())
    case .replaceIndexers:
      return try .replaceIndexers(
        reader.array(minimumSize: 32), systemKey: reader.fixed32(), systemLength: reader.uint())
    case .write: return .write(try changes(from: &reader, of: .write))
    case .edit: return .edit(try changes(from: &reader, of: .edit))
    case .mergeEdit: return try .mergeEdit(changes(from: &reader, of: .mergeEdit), replies: reader.uint8() == 1)
    case .setSchema: return try .setSchema(parent: reader.fixed32(), text: reader.buffer())
    case .extend: return isRegistry ? try .extend(parent: reader.fixed32(), text: reader.buffer()) : nil
    case .drop: return try .drop(parent: reader.fixed32(), text: reader.buffer(), records: reader.buffer())
    case .reindex: return .reindex
    case .configure: return .configure(try reader.value())
    case .once: return .once(try reader.value())
    case .resolve: return try .resolve(reader.value(), message: reader.buffer())
    case .rewrite: return .rewrite(try keys(&reader))
    case .eraseReplies: return .eraseReplies(try keys(&reader))
    case .forgetRefusals: return .forgetRefusals(try keys(&reader))
    case nil where isRegistry && ModelOperation.Kind(rawValue: id) != nil:
      return .model(try ModelOperation(decoding: message))
    case nil:
      guard let program = programs.first(where: { $0.id == id }) else { return try change(message).map { .change($0) } }
      let request = Array(message[reader.position...])
      _ = try storable(from: &reader, types.encoding(program.requestType))
      return .program(program, request: request)
    }
  }

  func change(_ message: [UInt8]) throws -> Change? {
    var reader = Reader(message.span.bytes)
    let id = try reader.uint()
    func isMeant(_ collection: RecordCollection) -> Bool { collection.putID == id || collection.deleteID == id }
    guard let collection = collections.first(where: isMeant) ?? droppedCollections.first(where: isMeant),
      let route = dispatch.route(id)
    else { return nil }
    return Change(id == collection.putID ? .put : .delete, collection, try storable(from: &reader, route.encoding))
  }

  /// Decodes a value, and refuses one that can be read but not written, such as a number above 2^53. Otherwise the
  /// result would depend on the step at which a member finds that out.
  private func storable(from reader: inout Reader, _ encoding: Encoding) throws -> Value {
    let value = try encoding.decode(from: &reader)
    // Entries have only texts and keys.
    guard !isBuiltIn else { return value }
    _ = try encoding.encode(value)
    return value.rounded
  }

  private func changes(from reader: inout Reader, of operation: DatabaseOperation.Common) throws -> [Change] {
    func record(_ bytes: [UInt8], _ collection: RecordCollection) throws -> Value {
      var reader = Reader(bytes.span.bytes)
      return try storable(from: &reader, types.encoding(collection.type))
    }
    var changes: [Change] = []
    for _ in 0..<(try reader.count(minimumSize: 3)) {
      guard var change = try change(reader.buffer()) else {
        throw DecodingError.invalid("A change must be a put or a delete")
      }
      switch try reader.uint() {
      case 0: break
      case 1: change.condition = .absent
      case 2: change.condition = .unchanged(try record(reader.buffer(), change.collection))
      case let other: throw DecodingError.unknown(what: "condition", value: other)
      }
      for _ in 0..<(operation != .write ? try reader.count(minimumSize: 2) : 0) {
        let (number, position) = (try reader.uint(), Int(clamping: try reader.uint()))
        guard number < PatchStep.Action.all.count, case let action = PatchStep.Action.all[Int(number)],
          change.kind != .delete,
          operation == .edit
            ? change.collection.allows(action, at: position) : change.collection.allowsInMergeEdit(action, at: position)
        else { throw DecodingError.invalid("A patch has an action that its field does not support") }
        let operand: Value =
          switch action {
          case .set: .null
          case .merge: try Primitive.json.decode(from: &reader)
          default: try record(reader.buffer(), change.collection)
          }
        change.kind = .patch
        change.steps.append(PatchStep(action: action, position: position, operand: operand))
      }
      changes.append(change)
    }
    guard try Change.repetition(in: changes) == nil else {
      throw DecodingError.invalid("A write has two changes of the same record")
    }
    return changes
  }

  /// The request of a program's operation, as the program gets it.
  package func json(_ request: [UInt8], of program: Program) throws -> JSON {
    try types.json(types.encoding(program.requestType).decode(request), program.requestType)
  }

  /// Nil for an operation that `as-seen` cannot have in it.
  package func carried(by seen: AsSeen) throws -> DatabaseOperation? {
    try operation(seen.message).flatMap { $0.modelsAtStake == nil ? nil : $0 }
  }

  /// The deletion that a setting has asked for; nil for anything else.
  package func carried(by setting: SettingOperation) -> DatabaseOperation? {
    guard setting.action == .enforce, let inner = try? operation(setting.value), case .model(.asSeen) = inner else {
      return nil
    }
    return inner
  }

  /// The operation in a `resolve`; nil for a dismissal, and for a message that members skip.
  package func repair(in message: [UInt8]) -> DatabaseOperation? {
    guard let repair = try? operation(message), repair.changesOnlyRecords else { return nil }
    if case .resolve = repair { return nil }
    return repair
  }

  /// The operations that a `once` has in it, or else the message itself.
  package func parts(of message: [UInt8]) -> [[UInt8]] {
    if case .once(let once)? = try? operation(message) { once.writes.flatMap(\.messages) } else { [message] }
  }

  /// An operation for people; nil for bytes that members ignore.
  package func shown(_ message: [UInt8]) -> (name: String, request: JSON)? {
    guard let operation = try? operation(message) else { return nil }
    return try? shown(operation)
  }

  private func shown(_ operation: DatabaseOperation) throws -> (name: String, request: JSON) {
    func text(_ key: [UInt8]) -> JSON { .string(Fixed32(key).map { KeyIdentifier.encode($0) } ?? Hex.encode(key)) }
    func common(_ id: DatabaseOperation.Common, _ request: JSON) -> (String, JSON) { (id.name, request) }
    switch operation {
    case .addWriter(let key): return common(.addWriter, ["key": text(key)])
    case .addPlainWriter(let key): return common(.addPlainWriter, ["key": text(key)])
    case .removeWriter(let key): return common(.removeWriter, ["key": text(key)])
    case .replaceIndexers(let keys, let system, let length):
      let indexers = JSON.array(keys.map { text($0.bytes) })
      return common(
        .replaceIndexers,
        ["indexers": indexers, "systemKey": text(system.bytes), "systemLength": .integer(Int64(clamping: length))])
    case .change(let change):
      return (
        "\(change.kind)-\(change.collection.name)", try change.json()[change.kind == .put ? "record" : "key"] ?? .null
      )
    case .write(let changes): return common(.write, ["changes": .array(try changes.map { try $0.json() })])
    case .edit(let changes): return common(.edit, ["changes": .array(try changes.map { try $0.json() })])
    case .mergeEdit(let changes, let replies):
      return common(
        .mergeEdit, ["changes": .array(try changes.map { try $0.json() }), WrittenRecords.flag: .bool(replies)])
    case .setSchema(_, let text):
      let json = try JSON(parsing: text)
      return common(.setSchema, ["name": json["name"] ?? .null, "version": json["version"] ?? .null])
    case .extend(_, let text): return common(.extend, ["version": try JSON(parsing: text)["extension"] ?? .null])
    case .drop(_, let text, let records):
      let json = try JSON(parsing: text)
      return common(
        .drop, ["version": json["extension"] ?? json["version"] ?? .null, "ifUnchanged": .bool(!records.isEmpty)])
    case .reindex: return common(.reindex, .object(JSONObject()))
    case .rewrite(let keys): return common(.rewrite, ["keys": .array(keys.map { .string(Hex.encode($0)) })])
    case .forgetRefusals(let keys):
      return common(.forgetRefusals, ["keys": .array(keys.map { .string(Hex.encode($0)) })])
    case .eraseReplies(let keys): return common(.eraseReplies, ["keys": .array(keys.map { .string(Hex.encode($0)) })])
    case .program(let program, let request): return (program.operation, try json(request, of: program))
    case .model(let operation):
      guard case .asSeen(let seen) = operation, var request = operation.json.object, let inner = try carried(by: seen)
      else { return (operation.kind.name, operation.json) }
      let part = try shown(inner)
      (request["operation"], request["request"]) = (.string(part.name), part.request)
      return (operation.kind.name, .object(request))
    case .configure(let operation):
      var request = operation.json
      if let part = try carried(by: operation).map(shown) {
        (request["operation"], request["request"]) = (.string(part.name), part.request)
      }
      return common(.configure, .object(request))
    case .resolve(let conflict, let message):
      var request = JSONObject([(message.isEmpty ? "dismiss" : "repairs", .string("\(conflict)"))])
      if let part = try repair(in: message).map(shown) {
        request["operation"] = .string(part.name)
        request["request"] = part.request
      }
      return common(.resolve, .object(request))
    case .once(let once):
      let writes = try once.writes.map { write -> JSON in
        let parts = try write.messages.compactMap { try? self.operation($0) }.filter(\.changesOnlyRecords).map(shown)
        return [
          "number": .integer(Int64(write.number)),
          "operations": .array(parts.map { ["operation": .string($0.name), "request": $0.request] }),
        ]
      }
      return common(.once, ["series": .string(Hex.encode(once.series)), "writes": .array(writes)])
    }
  }
}

extension Value {
  /// The value as JavaScript members read it: in `json`, they round integers above 2^53.
  fileprivate var rounded: Value {
    switch self {
    case .integer(let number): .number(Double(number))
    case .array(let items): .array(items.map(\.rounded))
    case .object(let record): .object(Record(layout: record.layout, values: record.values.map(\.rounded)))
    default: self
    }
  }
}

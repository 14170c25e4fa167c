import ByteCoding
import CompactEncoding
import Glibc
import Hyperschema
import JSON
import RegistryCalls
import SchemaJSON
import Tables
import ToolKit

/// The coding of a method that a node has described. Requests and replies are JSON text; this side only checks them.
struct DatabaseCoding: MethodCoding {
  let kind: CallKind
  let requestFields: [RequestField]?
  private let definition: Definition
  private let method: DatabaseMethod
  private let form: WriteForm
  private let rewritesKeys: Bool
  private let countsOnce: Bool

  init(
    _ method: DatabaseMethod, of definition: Definition, form: WriteForm, rewritesKeys: Bool, countsOnce: Bool
  ) throws(ToolError) {
    (self.rewritesKeys, self.countsOnce) = (rewritesKeys, countsOnce)
    (self.definition, self.method, self.form) = (definition, method, form)
    kind = CallKind(
      method: form.isPlain ? method.name : "write", effect: method.writes ? .mayBeRefusedLater : .reads,
      isAboutRecords: !RegistryMethod.waits(method.name)
    ) {
      (try? definition.writeRequest(JSON(parsingExactly: $0), of: form.isPlain ? method : .write, .blank)?.meaning())
        ?? $0
    }
    requestFields = Self.fields(of: method, definition.types)
    switch method {
    case .delete where form.returns: throw form.misuse(method.name)
    case .put(let collection), .patch(let collection), .delete(let collection):
      guard case .unchanged(let record) = form.condition else { return }
      do { _ = try collection.record(record) } catch { throw ToolError(.usage, "--if-unchanged: \(error)") }
    case .write where form.condition == nil: break
    default: if !form.isPlain { throw form.misuse(method.name) }
    }
  }

  private static func fields(of method: DatabaseMethod, _ types: SchemaTypes) -> [RequestField]? {
    switch method {
    case .put(let collection):
      RequestField.all(of: collection.type, types)?.map { field in
        var field = field.spelled(in: collection)
        if collection.fills[field.name] != nil { field.isRequired = false }
        return field
      }
    // An empty cell changes nothing.
    case .patch(let collection):
      RequestField.all(of: collection.type, types)?.map { field in
        RequestField(name: field.name, isRequired: collection.key.contains { $0.path == field.name }, cell: field.cell)
          .spelled(in: collection)
      }
    case .get(let collection), .delete(let collection):
      RequestField.all(of: collection.keyType, types)?.map { $0.spelled(in: collection) }
    case .program(let program): RequestField.all(of: program.requestType, types)
    case .list:
      (Query.members + Query.feedMembers + ["count", "explain"]).map {
        RequestField(name: $0, cell: ["index", "search", "at", "since", "prefix"].contains($0) ? .text : .json)
      }
    case .write: [RequestField(name: "changes", isRequired: true)]
    case .outcome:
      [RequestField(name: "writer", isRequired: true, cell: .text), RequestField(name: "length", isRequired: true)]
    case .describe: []
    }
  }

  var furtherMembers: [String] {
    switch method {
    case .patch: PatchSection.allCases.map(\.rawValue)
    case .write: [WrittenRecords.flag]
    default: []
    }
  }

  /// The collection of `list-C`.
  var listed: RecordCollection? { if case .list(let collection) = method { collection } else { nil } }

  var replacedCollection: RecordCollection? {
    if case .put(let collection) = method, form.condition == nil { collection } else { nil }
  }

  // MARK: Requests

  /// The result line of a write can stand for its ticket.
  func request(within item: JSON) -> JSON {
    if case .outcome = method, let ticket = item["ticket"] { ticket } else { item }
  }

  func label(of json: JSON, within item: JSON) -> JSONObject {
    switch method {
    case .put(let collection), .patch(let collection), .get(let collection), .delete(let collection):
      return collection.keyMembers(of: json)
    case .outcome:
      guard var line = item.object, line["ticket"] != nil else { return JSONObject([("ticket", json)]) }
      for name in ["decided", "repeated"] + (line["ok"] == false ? ["ok", "error", "code"] : ["ok"]) {
        line[name] = .none
      }
      if line[Expectation.refusal.name] == Expectation.refusal.value { line[Expectation.refusal.name] = .none }
      return line
    default: return JSONObject()
    }
  }

  func request(_ given: JSON?, isStrict: Bool) throws(FormError) -> CallRequest {
    var json = given ?? .object(JSONObject())
    var changes: [NamedChange] = []
    var warnings: [String] = []
    var (isRepeatable, label) = (true, JSONObject())
    switch method {
    // Nodes take any time as text.
    case .put(let collection) where form.isForced, .patch(let collection) where form.isForced:
      json = collection.withDatesAsText(json)
    default: break
    }
    switch method {
    case .put(let collection):
      // An id that is made here can be shown, and the put repeated. Under a key, a second run must ask for the same.
      if !countsOnce, collection.fillsKey, collection.key.contains(where: { json[$0.path]?.isNull != false }) {
        json = Stamp(at: UInt64(time(nil)) * 1_000).completing(json, of: collection, only: .id)
        label = collection.keyMembers(of: json)
      }
      changes = [try change(.put, collection, json)]
    case .patch(let collection): changes = [try change(.patch, collection, json)]
    case .delete(let collection): changes = [try change(.delete, collection, json)]
    case .write:
      let resolution = try Resolution(json, in: definition, .blank)
      if let resolution {
        guard !form.isAtomic else {
          throw FormError(
            "--atomic does not work with requests that repair or dismiss a "
              + "conflict; send each such request separately")
        }
        guard form.isPlain || !resolution.changes.isEmpty else {
          throw FormError(
            "--return cannot be used with this request, which only dismisses a conflict and changes no records")
        }
        isRepeatable = false
      }
      let asked = if let resolution { resolution.changes } else { try definition.changes(json, .blank) }
      for (change, item) in zip(asked, json["changes"]?.array ?? []) {
        do throws(FormError) { changes.append(try NamedChange(change, json: item)) } catch {
          throw error.inside("changes[\(changes.count)]")
        }
      }
    case .program(let program):
      _ = try definition.request(json, for: program)
      isRepeatable = false
    case .get(let collection): _ = try collection.key(json)
    case .list where json["since"] != nil: _ = try json.members(Query.feedMembers)
    case .list(let collection): warnings = try Query(Query.unwrapping(json).query, of: collection).warnings
    case .outcome: _ = try Ticket(json)
    case .describe: return CallRequest(body: [])
    }
    if !form.isPlain { json = form.request(changes) }
    var request = try CallRequest(body: json.utf8(), limit: RegistryMethod.maximumWriteSize)
    (request.changes, request.label) = (changes, label)
    request.hasMadeKey = label.count > 0
    if case .write = method, let given { request.asksForRecords = try WrittenRecords.areAsked(in: given) }
    request.warnings = warnings
    if !form.isForced { request.doubt = changes.lazy.compactMap(\.doubt).first }
    request.isRepeatable = isRepeatable && changes.allSatisfy(\.isRepeatable)
    return request
  }

  private func change(
    _ kind: Change.Kind, _ collection: RecordCollection, _ json: JSON
  ) throws(FormError) -> NamedChange {
    var item = JSONObject([(kind.rawValue, .string(collection.name)), (kind == .delete ? "key" : "record", json)])
    var change = try Change(kind, json, in: collection, .blank)
    switch form.condition {
    case .absent: (item["ifAbsent"], change.condition) = (.bool(true), .absent)
    case .unchanged(let record):
      let read = try collection.record(record)
      guard (try? collection.keyBytes(read) == collection.keyBytes(change.value)) == true else {
        throw FormError("the record given to --if-unchanged must have the same key as the request")
      }
      (item["ifUnchanged"], change.condition) = (record, .unchanged(read))
    case nil: break
    }
    return try NamedChange(change, json: .object(item))
  }

  // MARK: Replies

  func answer(_ bytes: [UInt8], keyText: (Fixed32) -> String) throws(CallFailure) -> JSON? {
    switch method {
    case _ where form.returns: return try written(bytes, keyText)
    case .program, .outcome, .write: return Decision(bytes)?.shown
    default: guard kind.effect == .reads else { return .none }
    }
    guard let json = try? JSON(parsingExactly: bytes) else { throw .unreadable(.invalid("The reply is not JSON")) }
    switch method {
    case .get(let collection):
      if json.isNull { throw .notFound }
      return record(json, collection, keyText)
    case .list(let collection):
      guard var page = json.object, let records = page["records"]?.array else { return json }
      page["records"] = .array(records.map { record($0, collection, keyText) })
      return .object(page)
    default: return json
    }
  }

  /// What `--return` prints: the record of a put or a patch, or else all records of the write.
  private func written(_ bytes: [UInt8], _ keyText: (Fixed32) -> String) throws(CallFailure) -> JSON {
    guard let reply = Decision(bytes)?.reply, let records = reply["records"]?.array else { throw .noRecords }
    switch method {
    case .put(let collection), .patch(let collection):
      let shown = records.map { record($0, collection, keyText) }
      return form.isAtomic ? ["records": .array(shown)] : shown.first ?? .null
    default: return reply
    }
  }

  /// A record with its keys in the form that the user wants. One of a newer schema stays as it is.
  private func record(_ json: JSON, _ collection: RecordCollection, _ keyText: (Fixed32) -> String) -> JSON {
    guard rewritesKeys, let value = try? definition.types.value(json, collection.type, isStrict: true),
      let shown = try? definition.types.json(value, collection.type, keyText: keyText)
    else { return json }
    return shown
  }
}

extension RecordCollection {
  /// The members of a record in JSON that are its key.
  func keyMembers(of json: JSON) -> JSONObject {
    JSONObject(key.compactMap { field in json[field.path].map { (field.path, $0) } })
  }
}

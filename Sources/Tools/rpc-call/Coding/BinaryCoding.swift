import CompactEncoding
import Hyperschema
import JSON
import RegistryCalls
import SchemaJSON
import Synchronization
import Tables
import ToolKit

/// The coding of a method whose requests are bytes: in the types of the registry, in types that the user names, or in hex.
struct BinaryCoding: MethodCoding {
  enum Form: Sendable {
    case nothing
    /// Bytes without a known type: `{"value": hex}`.
    case bytes
    case json
    /// The type `none`, whose value takes no bytes.
    case none
    case type(String, Encoding)
  }

  /// Shared between the copies of a coding, which may be on the thread that reads the input.
  final class Flag: Sendable { let value = Mutex<Bool?>(nil) }

  /// Whether the first request of `list-entries` had query options, which only an ``EntryQueryCoding`` can send. Later requests
  /// do not count, or the form of the replies would depend on how fast the input arrives.
  let beganWithQuery = Flag()
  let kind: CallKind
  let hasNamedTypes: Bool
  private let known: RegistryMethod?
  private let types: SchemaTypes
  private let requestForm: Form
  private let reply: Form
  let requestFields: [RequestField]?

  /// The coding of a registry method, unless the user names types or the registry has no such method.
  ///
  /// - Parameters:
  ///   - schema: the schema with the types; nil for that of the registry.
  ///   - request: the type of requests; nil for the method's own.
  ///   - reply: the type of replies; nil for the method's own.
  init(_ method: String, schema: Schema?, request: String?, reply: String?) throws(ToolError) {
    kind = CallKind(method)
    hasNamedTypes = schema != nil || request != nil || reply != nil
    known = hasNamedTypes ? nil : RegistryMethod.named(method)
    types = SchemaTypes(schema ?? RegistrySpecification.callSchema)
    requestForm = try Self.form(known?.widestRequest, named: request, types)
    self.reply = try Self.form(known?.reply, named: reply, types)
    var fields: [RequestField]?
    if case .type(let name, _) = requestForm { fields = RequestField.all(of: name, types) }
    // Entries have another name for this member.
    if known?.request == .type("@registry/drive-key") { fields?[0].otherName = "driveKey" }
    requestFields = fields
  }

  var isOfRegistry: Bool { known != nil }
  var replacedCollection: RecordCollection? { ["put-entry", "ensure-entry"].contains(known?.name) ? .entries : nil }
  var furtherMembers: [String] { known?.name == EntryQuery.method ? EntryQuery.options : [] }

  private static func form(
    _ content: RegistryMethod.Content?, named name: String?, _ types: SchemaTypes
  ) throws(ToolError) -> Form {
    let type: String
    switch content {
    case .nothing: return .nothing
    case .json: return .json
    case .type(let name): type = name
    case nil:
      guard let name else { return .bytes }
      type = name
    }
    if type == Primitive.none.rawValue, types.isPrimitive(type) { return .none }
    do {
      return .type(type, try types.encoding(type))
    } catch {
      if let refusal = types.schema.refusal(of: type) {
        throw ToolError(
          .incompatible, "\(refusal)", hint: "pass --raw to send and print the bytes without decoding them")
      }
      let known = types.schema.definition.types.map(\.fullName).joined(separator: ", ")
      throw ToolError(
        .usage, "the schema has no type \(type)",
        hint: known.isEmpty ? "the schema defines no types at all" : "the schema's types are: \(known)")
    }
  }

  // MARK: Requests

  func label(of json: JSON, within item: JSON) -> JSONObject {
    JSONObject(json["name"]?.string.map { [("name", JSON.string($0))] } ?? [])
  }

  func request(_ json: JSON?, isStrict: Bool) throws(FormError) -> CallRequest {
    try CallRequest(
      body: encode(json, isStrict), limit: isOfRegistry ? RegistryMethod.maximumWriteSize : CallRequest.maximumSize)
  }

  func certainRefusal(of json: JSON) -> String? {
    switch known?.request {
    case .type("@registry/entry"): flaw(of: json)
    case .type("@registry/renaming"):
      json["newName"] == .string("")
        ? "the field newName must not be empty" : RegistryMethod.excess("newName", json["newName"]?.string)
    case .type("@registry/writer"):
      json["key"]?.string.flatMap { Hex.decode($0) }.flatMap {
        $0.count == 32 ? nil : "the writer's key must be 32 bytes long, but has \(counted($0.count, "byte"))"
      }
    default: nil
    }
  }

  private func flaw(of entry: JSON) -> String? {
    let entries = RecordCollection.entries
    return (try? entries.record(entry)).flatMap(entries.flaw).map { "the " + $0.text }
  }

  private func encode(_ json: JSON?, _ isStrict: Bool) throws(FormError) -> [UInt8] {
    if isOfRegistry, kind.method == EntryQuery.method, let json {
      let isQuery = EntryQuery.isNeeded(kind.method, json)
      if isQuery, isStrict { _ = try EntryQuery.request(json) }
      beganWithQuery.value.withLock { $0 = $0 ?? isQuery }
      guard !isQuery else {
        throw FormError(
          "cannot use query options here: either the node does not support the method "
            + "list-entry, or this is a batch whose first request has no query option")
      }
    }
    var form = requestForm
    if let known, known.request != known.widestRequest {
      form = (try? Self.form(known.content(of: json), named: nil, types)) ?? form
    }
    switch form {
    case .nothing, .none, .json:
      guard isStrict, let json, json != .null, json != .object(JSONObject()) else { return [] }
      throw FormError("the method \(kind.method) takes no request, but was given \(json)")
    case .bytes:
      guard let json else { return [] }
      guard let text = json["value"]?.string, let bytes = Hex.decode(text) else {
        throw FormError(
          "without a type given by --request, the request must have the form {\"value\": \"BYTES IN HEX\"}")
      }
      return bytes
    case .type(let name, let encoding):
      // A struct has its own rules for missing members. Every other type needs a value.
      guard json != nil || types.structure(name) != nil else {
        throw FormError("\(kind.method) requires a request of type \(name)")
      }
      let value = try types.value(json ?? .object(JSONObject()), name, isStrict: isStrict)
      do { return try encoding.encode(value) } catch { throw FormError("\(error)") }
    }
  }

  // MARK: Replies

  func answer(_ bytes: [UInt8], keyText: (Fixed32) -> String) throws(CallFailure) -> JSON? {
    switch reply {
    case .nothing: return .none
    case .none: return .some(.null)
    case .json:
      guard let value = try? JSON(parsingExactly: bytes) else { throw .unreadable(.invalid("The reply is not JSON")) }
      return value
    case .bytes:
      if kind.method == "describe", let value = try? JSON(parsingExactly: bytes), value["format"] != .none {
        return value
      }
      return bytes.isEmpty ? .none : .some(["value": .string(Hex.encode(bytes))])
    case .type(let name, let encoding):
      let json: JSON
      do throws(DecodingError) { json = try types.json(encoding.decode(bytes), name, keyText: keyText) } catch {
        throw .unreadable(error)
      }
      guard known?.reply == .type("@registry/entry-result") else { return json }
      guard let entry = json["entry"] else { throw .notFound }
      return entry
    }
  }
}

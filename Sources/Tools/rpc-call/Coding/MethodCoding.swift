import CompactEncoding
import Hyperschema
import JSON
import RegistryCalls
import SchemaJSON
import ToolKit

struct MethodCoding: Sendable {
  enum Form: Sendable {
    case nothing
    /// Bytes without a known type: `{"value": hex}`.
    case bytes
    case json
    /// The type `none`, whose value takes no bytes.
    case none
    case type(String, Encoding)
  }

  enum Answer: Sendable {
    case done
    case value(JSON)
    case notFound
  }

  let method: String
  private let known: RegistryMethod?
  private let types: SchemaTypes
  private let request: Form
  private let reply: Form
  private let isLookup: Bool
  /// The members of the request; nil when the request is not an object.
  let requestFields: [RequestField]?
  private let limit: Int

  /// The coding of a registry method, unless the user names types or the registry has no such method.
  ///
  /// - Parameters:
  ///   - schema: the schema with the types; nil for that of the registry.
  ///   - request: the type of requests; nil for the method's own.
  ///   - reply: the type of replies; nil for the method's own.
  init(_ method: String, schema: Schema?, request: String?, reply: String?) throws(ToolError) {
    self.method = method
    let isForeign = schema != nil || request != nil || reply != nil
    known = isForeign ? nil : RegistryMethod.named(method)
    types = SchemaTypes(schema ?? RegistrySpecification.callSchema)
    self.request = try Self.form(known?.request, named: request, types)
    self.reply = try Self.form(known?.reply, named: reply, types)
    // Entries have another name for this member.
    let otherNames = known?.request == .type("@registry/drive-key") ? ["key": "driveKey"] : [:]
    requestFields = Self.fields(of: self.request, types, otherNames)
    isLookup = known?.reply == .type("@registry/entry-result")
    limit = known == nil ? MethodCoding.maximumBodySize : RegistryMethod.maximumWriteSize
  }

  /// The largest body of a request, in bytes: it fits into a frame together with the rest of the message.
  static let maximumBodySize = 15 << 20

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
      let known = types.schema.definition.types.map(\.fullName).joined(separator: ", ")
      throw ToolError(
        .usage, "the schema has no type \(type)", hint: known.isEmpty ? "it has no types at all" : "it has: \(known)")
    }
  }

  // MARK: Requests

  private static func fields(of request: Form, _ types: SchemaTypes, _ otherNames: [String: String]) -> [RequestField]?
  {
    guard case .type(let name, _) = request, let structure = types.structure(name) else { return nil }
    return structure.fields.map {
      RequestField(
        name: $0.name, isRequired: $0.required == true, isText: types.isText($0.type),
        otherName: otherNames[$0.name])
    }
  }

  /// Whether the method cannot be called without a request.
  var needsRequest: Bool { (try? encode(nil, true)) == nil }

  /// Encodes a request from JSON. Nil stands for a request without members.
  ///
  /// - Parameter isStrict: whether to refuse members that the request does not have, instead of ignoring them.
  func body(_ json: JSON?, isStrict: Bool) throws(FormError) -> [UInt8] {
    let bytes = try encode(json, isStrict)
    guard bytes.count <= limit else {
      throw FormError("the request has \(bytes.count) bytes, at most \(limit) can be sent")
    }
    return bytes
  }

  /// Why every node would refuse a request that can be encoded; nil when that depends on the node.
  func certainRefusal(of json: JSON) -> String? {
    switch known?.request {
    case .type("@registry/entry"):
      json["name"] == .string("") ? "the entry has no name" : excess(json, "name", "type", "owner")
    case .type("@registry/renaming"):
      json["newName"] == .string("") ? "the entry has no new name" : excess(json, "newName")
    case .type("@registry/writer"):
      json["key"]?.string.flatMap { Hex.decode($0) }.flatMap {
        $0.count == 32 ? nil : "the writer's key has \(counted($0.count, "byte")), not 32"
      }
    default: nil
    }
  }

  private func excess(_ json: JSON, _ fields: String...) -> String? {
    fields.compactMap { RegistryMethod.excess($0, json[$0]?.string) }.first
  }

  private func encode(_ json: JSON?, _ isStrict: Bool) throws(FormError) -> [UInt8] {
    switch request {
    case .nothing, .none, .json:
      guard isStrict, let json, json != .null, json != .object(JSONObject()) else { return [] }
      throw FormError("\(method) takes no request, found \(json)")
    case .bytes:
      guard let json else { return [] }
      guard let text = json["value"]?.string, let bytes = Hex.decode(text) else {
        throw FormError(
          Self.unknownMethodText(method) ?? "expected {\"value\": bytes in hex}, since no request type is given")
      }
      return bytes
    case .type(let name, let encoding):
      // A struct has its own rules for missing members. Every other type needs a value.
      guard json != nil || types.structure(name) != nil else {
        throw FormError("\(method) takes a request of type \(name)")
      }
      let value = try types.value(json ?? .object(JSONObject()), name, isStrict: isStrict)
      do { return try encoding.encode(value) } catch { throw FormError("\(error)") }
    }
  }

  /// A hint for a name that looks like a misspelled registry method; nil for any other.
  static func unknownMethodText(_ method: String) -> String? {
    let known = RegistryMethod.all.map(\.name)
    guard !known.contains(method), let near = Spelling.nearest(to: method, in: known) else { return nil }
    return "the registry has no such method; did you mean \(near)?"
  }

  // MARK: Replies

  /// Decodes a reply.
  ///
  /// - Throws: `DecodingError` when the reply is invalid.
  func answer(_ bytes: [UInt8], keyText: (Fixed32) -> String) throws(DecodingError) -> Answer {
    switch reply {
    case .nothing: return .done
    case .none: return .value(.null)
    case .json:
      guard let value = try? JSON(parsingExactly: bytes) else { throw .invalid("The reply is not JSON") }
      return .value(value)
    case .bytes: return bytes.isEmpty ? .done : .value(["value": .string(Hex.encode(bytes))])
    case .type(let name, let encoding):
      let value = try encoding.decode(bytes)
      if isLookup {
        let entry = value["entry"]
        return entry.isAbsent ? .notFound : .value(try types.json(entry, "@registry/entry", keyText: keyText))
      }
      return .value(try types.json(value, name, keyText: keyText))
    }
  }
}

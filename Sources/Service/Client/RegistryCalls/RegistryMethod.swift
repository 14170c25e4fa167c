import CompactEncoding
import Definitions
import Hyperschema
package import JSON
package import SchemaJSON

/// A method of a registry (docs/reference/formats/databases.md §8.5, §9.4): a row of the table ``all``.
public struct RegistryMethod: Sendable {
  public enum Content: Sendable, Hashable {
    case nothing
    /// A value of this type of `RegistrySpecification.callSchema`.
    case type(String)
    case json
  }

  /// The name that callers use.
  public let name: String
  public let need: RegistryRights.Need
  public let request: Content
  public let reply: Content

  /// All methods: name, required right, request and reply.
  ///
  /// The server, `rpc-call` and the tests of the manual read this table. A new built-in method needs a row here, and one among
  /// the handlers of `RegistryNode`. Add a new request type to `RegistrySpecification.callSchema`.
  public static let all: [RegistryMethod] = [
    write("put-entry", "@registry/entry"),
    write("ensure-entry", "@registry/entry"),
    write("rename-entry", "@registry/renaming"),
    write("delete-entry", "@registry/entry-name"),
    read("get-entry", .type("@registry/entry-name"), .type("@registry/entry-result")),
    read("get-entry-by-drive-key", .type("@registry/drive-key"), .type("@registry/entry-result")),
    read("list-entries", .type("@registry/list-request"), .type("@registry/list-response")),
    read("status", .nothing, .type("@registry/status")),
    read("node-status", .nothing, .json),
    read(waitSigned, .nothing, .nothing),
    write("add-writer", "@registry/writer", need: .admin),
    write("add-plain-writer", "@registry/writer", need: .admin),
    write("remove-writer", "@registry/writer", need: .admin),
  ]

  public static func named(_ name: String) -> RegistryMethod? { byName[name] }

  /// The type with all fields that a request may have.
  package var widestRequest: Content {
    request == .type("@registry/writer") ? .type("@registry/forced-writer") : request
  }

  /// The type of one request. Unless it names the field `force`, it has the bytes that all nodes know.
  package func content(of json: JSON?) -> Content { json?["force"] == nil ? request : widestRequest }

  /// The method that answers when all that the node has stored so far is final and signed.
  package static let waitSigned = NodeMethod.waitSigned.rawValue

  /// Whether a method answers only when something is signed.
  package static func waits(_ name: String) -> Bool { name == waitSigned || name == NodeMethod.outcome.rawValue }

  /// Whether a method may change the database that has it.
  package static func writes(_ name: String) -> Bool {
    named(name).map { $0.need != .read } ?? (name != NodeMethod.writeTerms.rawValue && DatabaseMethod.writes(name))
  }

  /// Whether the name alone shows that a method reads or writes records. An operation of a schema can have any name.
  package static func isAboutRecords(_ name: String) -> Bool {
    ["put-", "get-", "list-", "patch-", "delete-"].contains { name.utf8.starts(with: $0.utf8) }
      || [NodeMethod.write.rawValue, "ensure-entry", Renaming.method].contains(name)
  }

  /// The longest name, type or owner of a new entry, in bytes. They are keys of the database, which every search
  /// compares, and a name must fit into an address.
  package static let maximumNameSize = RecordCollection.maximumKeySize

  /// Why a node refuses a text as the name, type or owner of an entry; nil when it does not.
  package static func excess(_ field: String, _ text: String?) -> String? {
    guard let count = text?.utf8.count, count > maximumNameSize else { return nil }
    return "\(field) has \(count) bytes, but the limit is \(maximumNameSize)"
  }

  /// The largest request of a call that writes, in bytes. A log block may be larger, but no entry needs to be.
  package static let maximumWriteSize = 1 << 20

  private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

  private static func read(_ name: String, _ request: Content, _ reply: Content) -> RegistryMethod {
    RegistryMethod(name: name, need: .read, request: request, reply: reply)
  }

  private static func write(_ name: String, _ request: String, need: RegistryRights.Need = .write) -> RegistryMethod {
    RegistryMethod(name: name, need: need, request: .type(request), reply: .nothing)
  }
}

/// The binary methods, for callers that speak JSON.
extension RegistryMethod {
  private static let types = SchemaTypes(RegistrySpecification.callSchema)

  package func bytes(ofRequest json: JSON) throws(FormError) -> [UInt8] {
    guard case .type(let type) = content(of: json) else { return [] }
    var json = json
    // Accept `driveKey` too, which is the name of this field in an entry.
    if type == "@registry/drive-key", var object = json.object, let key = object["driveKey"] {
      object["driveKey"] = nil as JSON?
      object["key"] = key
      json = .object(object)
    }
    return try Self.types.stored(json, type).bytes
  }

  /// Decodes a binary reply. An entry result is unwrapped to the entry, or to null.
  ///
  /// - Returns: nil for a method whose reply is JSON already, or nothing.
  package func json(ofReply bytes: [UInt8]) throws -> JSON? {
    guard case .type(let type) = reply else { return nil }
    let json = try Self.types.json(Self.types.encoding(type).decode(bytes), type)
    return type == "@registry/entry-result" ? json["entry"] ?? .null : json
  }
}

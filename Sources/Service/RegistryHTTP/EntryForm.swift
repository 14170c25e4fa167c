import CompactEncoding
import HTTP
import HypercoreCrypto
import JSON
import Registry
import SchemaJSON

/// Entries as JSON, exactly as `rpc-call` takes and prints them.
enum EntryForm {
  static let types = SchemaTypes(RegistrySpecification.callSchema)
  private static let type = "@registry/entry"

  static func json(_ entry: Entry) throws -> JSON { try json(entry.value) }

  /// - Parameter value: an entry, or only its key fields.
  static func json(_ value: Value) throws -> JSON {
    try types.json(value, type, keyText: { KeyIdentifier.encode($0) })
  }

  /// Reads the body of a request.
  ///
  /// - Parameter name: the name of the entry, which the body need not repeat.
  static func entry(_ request: HTTPRequest, named name: String) throws(Refusal) -> Entry {
    guard case .object(var object) = try JSONBody.parse(request), JSON.object(object).object != nil else {
      throw .badRequest("an entry is a JSON object: {\"driveKey\":KEY,\"type\":TEXT}")
    }
    if let other = object["name"], other != .string(name) {
      throw .badRequest("the body has the name \(other), the address \(JSON.string(name))")
    }
    object["name"] = .string(name)
    do {
      let value = try types.value(.object(object), type, isStrict: true)
      guard let entry = Entry(value) else { throw Refusal.badRequest("this is no entry") }
      return entry
    } catch let error as FormError {
      throw .badRequest("\(error)")
    } catch {
      throw .badRequest("this is no entry")
    }
  }
}

import CompactEncoding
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
  static func entry(_ body: [UInt8], named name: String) throws(Refusal) -> Entry {
    guard case .object(var object) = try parse(body), JSON.object(object).object != nil else {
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

  /// Parses a body. Editors may have put a byte order mark before it.
  static func parse(_ body: [UInt8]) throws(Refusal) -> JSON {
    let text = body.starts(with: [0xef, 0xbb, 0xbf]) ? Array(body[3...]) : body
    guard text.contains(where: { $0 > 32 }) else { throw .badRequest("the request has no body; it is JSON") }
    do { return try JSON(parsingExactly: text) } catch { throw .badRequest("\(error)") }
  }
}

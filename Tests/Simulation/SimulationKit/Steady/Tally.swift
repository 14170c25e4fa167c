import CompactEncoding
import HypercoreCrypto
import JSON
import Registry

/// A database of counters, and the program that one member has for it.
final class Tally: LinePrograms {
  /// What the program adds to each step. Only 0 is right.
  var error: Int64 = 0
  private var name = JSON.null

  static func definition() throws -> Definition {
    let text = """
      {"namespace": "tally",
       "types": [
         {"name": "counter", "fields": [
           {"name": "name", "type": "string", "required": true}, {"name": "value", "type": "uint", "required": true}]},
         {"name": "step", "fields": [{"name": "name", "type": "string", "required": true}]}],
       "collections": [{"name": "counter", "schema": "@tally/counter", "key": ["name"]}],
       "operations": [{"name": "increment", "requestType": "@tally/step", "program": {"name": "counter", "version": 1}}]}
      """
    return try Definition(Description(JSON(parsing: text), name: "tally.json"), after: nil)
  }

  func exchange(_ line: JSON, with program: Definition.Program) throws -> JSON {
    if let request = line["request"] {
      name = request["name"] ?? .null
      return ["get": "counter", "key": request]
    }
    guard let value = line["record"]?["value"]?.integer else { throw WriteRefusal.failure("no record") }
    return ["changes": [["put": "counter", "record": ["name": name, "value": .integer(value + 1 + error)]]]]
  }

  func interrupt(_ program: Definition.Program) {}
  func fingerprint(of program: Definition.Program) -> Fixed32? { Blake2b.hash(Array("\(error)".utf8)) }
}

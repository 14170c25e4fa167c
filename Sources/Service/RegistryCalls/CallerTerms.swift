import Definitions
package import JSON

/// What a program has asked of all its calls.
package struct CallerTerms: Sendable {
  package var consistency = Consistency.local
  /// Of writes that count once.
  package var key: String?

  package init() {}

  /// The name by which to call a method. One that has terms already stays as it is.
  package func method(_ name: String, _ request: [UInt8], waits: Bool = false) -> String {
    guard !name.contains("/") else { return name }
    guard RegistryMethod.writes(name) else { return CallTerms(consistency).method(name) }
    let id = key.map { WriteID(key: Array($0.utf8), method: name, request: request) }
    return CallTerms(waits ? .settled : .local, id: id).method(name)
  }

  package func method(_ name: String, json request: JSON, waits: Bool = false) -> String {
    method(name, key == nil ? [] : Self.sorted(request).utf8(), waits: waits)
  }

  /// Each process lists a dictionary in another order, and must still come to the same id.
  private static func sorted(_ json: JSON) -> JSON {
    if let items = json.array { return .array(items.map(sorted)) }
    guard let object = json.object else { return json }
    let members = object.map { ($0, sorted($1)) }
    return .object(JSONObject(members.sorted { $0.0.utf8.lexicographicallyPrecedes($1.0.utf8) }))
  }
}

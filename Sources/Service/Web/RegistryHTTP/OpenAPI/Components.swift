import Hyperschema
import JSON
import Registry

/// The named schemas of a description. Each object and each enum has a name, so that no generator must invent one.
final class Components {
  let definition: Definition
  private var unique = UniqueNames()
  /// The name of each subject.
  private var names: [String: String] = [:]
  private var used: Set<String> = []
  /// Schemas are made later, one by one, since types may contain each other to any depth.
  private var pending: [(name: String, make: () -> JSON)] = []

  init(_ definition: Definition) {
    self.definition = definition
    // The types of the database get their names first, and so keep them.
    let types = definition.types.schema.definition.types
    for type in types where type.namespace == definition.name { _ = name(of: type.fullName) }
  }

  /// Refers to the schema of a subject, and makes that schema once.
  ///
  /// - Parameter subject: words such as `order page`. What follows the last slash becomes the name.
  func named(_ subject: String, _ make: @escaping () -> JSON) -> JSON {
    let name = name(of: subject)
    if used.insert(name).inserted { pending.append((name, make)) }
    return ["$ref": .string("#/components/schemas/" + name)]
  }

  /// All schemas that something refers to.
  func finish() -> JSON {
    var schemas: [(String, JSON)] = []
    while let (name, make) = pending.popLast() { schemas.append((name, make())) }
    return .object(JSONObject(schemas.sorted { $0.0 < $1.0 }))
  }

  private func name(of subject: String) -> String {
    if let name = names[subject] { return name }
    let name = unique.take(UniqueNames.camelCase(String(subject.split(separator: "/").last ?? ""), isType: true))
    names[subject] = name
    return name
  }

  var anyObject: JSON { named("json object") { ["type": "object"] } }

  var ticket: JSON {
    named("write ticket") {
      JSONSchema.closedObject(
        [("writer", TypeSchemas.key(.request)), ("length", JSONSchema.count.with("minimum", 1))],
        required: ["writer", "length"]
      ).described("Identifies a stored write, so that you can ask any node for the write's outcome.")
    }
  }
}

import Hyperschema
import JSON
import TestSupport
import Testing

/// Schemas that grow stage by stage.
@Suite struct StageTests {
  /// A stage compiles only what it describes, and must refuse what compiling everything refuses, in the same words.
  @Test func stagesAreCheckedLikeWholeSchemas() throws {
    var (accepted, refused) = (0, 0)
    for seed in 0..<60 as Range<UInt64> {
      var random = SeededGenerator(seed: seed)
      var builder = SchemaBuilder()
      var descriptions: [JSON] = []
      for _ in 0..<30 {
        let position = Int(random.next() % 12)
        let isKnown = position < descriptions.count
        let description =
          isKnown
          ? Self.changed(descriptions[position], &random)
          : RandomSchema.type(descriptions.count, descriptions, .current, &random)
        var next = builder
        guard (try? next.register(description, in: "t")) != nil else { continue }
        let expected = Self.refusal { () throws(SchemaError) in _ = try next.build() }
        let found = Self.refusal { () throws(SchemaError) in try next.endStage() }
        #expect(found == expected, "seed \(seed): \(description)")
        guard found == nil else {
          refused += 1
          continue
        }
        accepted += 1
        builder = next
        if isKnown { descriptions[position] = description } else { descriptions.append(description) }
      }
    }
    #expect(accepted > 500 && refused > 50, "\(accepted) \(refused)")
  }

  private static func refusal(_ body: () throws(SchemaError) -> Void) -> SchemaError? {
    do throws(SchemaError) { try body() } catch { return error }
    return nil
  }

  /// A struct with one more field, perhaps of a type that does not exist, or written in another way.
  private static func changed(_ description: JSON, _ random: inout SeededGenerator) -> JSON {
    guard var object = description.object, var fields = object["fields"]?.array else { return description }
    switch random.next() % 4 {
    case 0: object["compact"] = .bool(object["compact"]?.bool != true)
    case 1:
      guard var field = fields.first?.object else { break }
      field["inline"] = .bool(field["inline"]?.bool != true)
      fields[0] = .object(field)
    default:
      fields.append(
        ["name": .string("f\(fields.count)"), "type": .string("@t/t\(random.next() % 14)"), "required": true])
    }
    object["fields"] = .array(fields)
    return .object(object)
  }

  @Test func eachStageIsAVersion() throws {
    var builder = SchemaBuilder()
    try builder.register(["name": "a", "fields": [["name": "x", "type": "uint"]]])
    try builder.endStage()
    try builder.register(["name": "b", "array": true, "type": "a"])
    try builder.endStage()  // a list has no version
    try builder.register(["name": "a", "fields": [["name": "x", "type": "uint"], ["name": "y", "type": "b"]]])
    try builder.endStage()
    let definition = try builder.build()
    #expect(definition.version == 2)
    #expect(definition.json["schema"]?[0]?["fields"]?[1]?["version"] == 2)
  }
}

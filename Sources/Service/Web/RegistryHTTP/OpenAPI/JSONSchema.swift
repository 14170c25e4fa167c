import JSON

/// Builds JSON Schemas (draft 2020-12) from the keywords that common generators understand.
enum JSONSchema {
  static let anything = JSON.object(JSONObject())
  static let text: JSON = ["type": "string"]
  static let flag: JSON = ["type": "boolean"]
  static let number: JSON = ["type": "number", "format": "double"]
  static let count: JSON = ["type": "integer", "format": "int64", "minimum": 0]

  static func integer(_ range: ClosedRange<Int64>) -> JSON {
    [
      "type": "integer", "format": "int64", "minimum": .integer(range.lowerBound),
      "maximum": .integer(range.upperBound),
    ]
  }

  static func text(matching pattern: String) -> JSON { ["type": "string", "pattern": .string("^(\(pattern))$")] }

  static func choice(_ texts: [String]) -> JSON { ["type": "string", "enum": .array(texts.map { .string($0) })] }

  static func array(_ item: JSON) -> JSON { ["type": "array", "items": item] }

  static func map(_ value: JSON) -> JSON { ["type": "object", "additionalProperties": value] }

  static func either(_ choices: [JSON]) -> JSON { ["anyOf": .array(choices.flatMap { $0["anyOf"]?.array ?? [$0] })] }

  /// An object in an answer. It is open, since a later schema or release may add members.
  static func object(_ members: [(String, JSON)], required: [String] = []) -> JSON {
    let schema: JSON = ["type": "object", "properties": .object(JSONObject(members))]
    return required.isEmpty ? schema : schema.with("required", .array(required.map { .string($0) }))
  }

  /// An object in a request, of which the node refuses unknown members.
  static func closedObject(_ members: [(String, JSON)], required: [String] = []) -> JSON {
    object(members, required: required).with("additionalProperties", false)
  }

  static func orNull(_ schema: JSON) -> JSON {
    if let type = schema["type"]?.string { return schema.with("type", [.string(type), "null"]) }
    guard schema["anyOf"] != .none || schema["$ref"] != .none else { return schema }
    return either([schema, ["type": "null"]])
  }
}

extension JSON {
  /// This object with one more member.
  func with(_ name: String, _ value: JSON) -> JSON {
    var members = object ?? JSONObject()
    members[name] = value
    return .object(members)
  }

  func described(_ text: String) -> JSON { with("description", .string(text)) }
}

import ByteCoding
import HTTP
import JSON
import Registry

/// One method of one path in a description.
struct Operation {
  /// The words of its id: `get order history`.
  var name: String
  /// Generators make a module or a class for each tag.
  var tag = "database"
  var summary: String
  var need = RegistryRights.Need.read
  /// Those of the path and the headers. The ones of the query follow from the ``Resource``.
  var parameters: [JSON] = []
  /// The schema of the body for each media type.
  var bodies: [(String, JSON)] = []
  /// All but the ``Failures``.
  var answers: [(status: HTTPStatus, response: JSON)] = []

  static let jsonType = "application/json"

  static let securitySchemes: JSON = [
    "token": [
      "type": "http", "scheme": "bearer",
      "description":
        "A token of this database. Each operation names the permission that it needs: read, write or admin.",
    ]
  ]

  /// - Parameter isOpen: whether reading needs no token.
  func json(id: String, query: [JSON], isOpen: Bool) -> JSON {
    var object = JSONObject([("operationId", .string(id)), ("tags", .array([.string(tag)]))])
    object["summary"] = .string(summary)
    let token: JSON = ["token": [.string("\(need)")]]
    object["security"] = .array(isOpen && need == .read ? [token, .object(JSONObject())] : [token])
    if case let all = parameters + query, !all.isEmpty { object["parameters"] = .array(all) }
    if !bodies.isEmpty { object["requestBody"] = ["required": true, "content": Self.content(bodies)] }
    let responses = (answers + Failures.references).map { ("\($0.status.rawValue)", $0.response) }
    object["responses"] = .object(JSONObject(responses))
    return .object(object)
  }

  /// - Parameter schema: nil for an answer without a body.
  mutating func answer(
    _ status: HTTPStatus, _ text: String, _ schema: JSON? = .none, type: String = jsonType, headers: [Header] = []
  ) {
    answers.append((status, Self.response(text, schema, type: type, headers: headers)))
  }

  static func response(_ text: String, _ schema: JSON?, type: String = jsonType, headers: [Header]) -> JSON {
    var response = JSONObject([("description", .string(text))])
    if !headers.isEmpty { response["headers"] = .object(JSONObject(headers.map { ($0.rawValue, $0.json) })) }
    if let schema { response["content"] = content([(type, schema)]) }
    return .object(response)
  }

  static func parameter(_ name: String, in place: String, _ schema: JSON, _ text: String) -> JSON {
    let parameter: JSON = ["name": .string(name), "in": .string(place), "description": .string(text), "schema": schema]
    return place == "path" ? parameter.with("required", true) : parameter
  }

  mutating func take(_ headers: Header...) {
    parameters += headers.map {
      Self.parameter($0.rawValue, in: "header", JSONSchema.text.with("minLength", 1), $0.text)
    }
  }

  private static func content(_ bodies: [(String, JSON)]) -> JSON {
    .object(JSONObject(bodies.map { type, schema in (type, ["schema": schema]) }))
  }
}

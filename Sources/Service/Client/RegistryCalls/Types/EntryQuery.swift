import Definitions
package import JSON
package import SchemaJSON

/// Translates a JSON request of `list-entries` with query options into a call of `list-entry`, and the reply back.
///
/// The binary ``ListRequest`` cannot carry these options: released nodes ignore flags that they do not know. `list-entry` either
/// applies an option or refuses it.
package enum EntryQuery {
  package static let method = "list-entries"
  package static let sentMethod = "list-entry"
  /// The fields that a ``ListRequest`` lacks.
  package static let options =
    Query.members.filter { !["after", "limit", "reverse"].contains($0) } + ["count", "explain"]
  /// The most selective filter comes first, since the planner prefers the index of the first condition.
  package static let filters = ["driveKey", "owner", "type"]

  /// Whether a call needs the translation.
  package static func isNeeded(_ name: String, _ request: JSON?) -> Bool {
    name == method && (options.contains { request?[$0]?.isNull == false } || request?["after"]?.object != nil)
  }

  /// The request for `list-entry`. As in a ``ListRequest``, an empty text counts as none.
  package static func request(_ given: JSON) throws(FormError) -> JSON {
    let (kind, json) = Query.unwrapping(given)
    var query = try json.members(filters + Query.members)
    var conditions: [JSON] = []
    for name in filters {
      guard let value = query[name].take(), !value.isNull, value.string != "" else { continue }
      conditions.append([.string(name), "=", value])
    }
    if !conditions.isEmpty {
      if let others = query["where"], !others.isNull { conditions += others.array ?? [others] }
      query["where"] = .array(conditions)
    }
    if let name = query["after"]?.string { query["after"] = name.isEmpty ? JSON.null : ["name": .string(name)] }
    return kind.map { .object(JSONObject([($0, .object(query))])) } ?? .object(query)
  }

  /// The reply of `list-entry`, with its records under the name `entries`.
  package static func reply(_ page: JSON) -> JSON {
    page.object.map { .object(JSONObject($0.map { name, value in (name == "records" ? "entries" : name, value) })) }
      ?? page
  }
}

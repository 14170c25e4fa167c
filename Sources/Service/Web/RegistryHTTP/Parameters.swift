import ByteCoding
import JSON
import Registry

/// The parameters of a query, each given at most once.
struct Parameters {
  private let values: [ExactText: String]
  private let known: [String]
  /// The parameters that are not empty: the known ones in their order, then those about fields as they were given.
  let all: [(name: String, value: String)]

  /// - Parameters:
  ///   - known: the names that have a meaning. Another one is probably a typing error, so it is refused. Only `_` is
  ///     not: libraries add it to get past caches.
  ///   - fields: further names, which may also follow a comparison and a dot.
  init(_ parameters: [(name: String, value: String)], known: [String], fields: [String] = []) throws(Refusal) {
    let prefixes = [""] + RecordSelection.comparisons.map { $0 + "." }
    var values: [ExactText: String] = [:]
    for (name, value) in parameters where name != "_" {
      guard
        known.containsExactly(name)
          || prefixes.contains(where: { start in fields.contains { name.isExactly(start + $0) } })
      else {
        throw .badRequest(
          "unknown parameter \(name); the parameters are: \(known.joined(separator: ", "))"
            + (fields.isEmpty ? "" : ", and the fields \(fields.joined(separator: ", "))"))
      }
      guard values.updateValue(value, forKey: ExactText(name)) == nil else {
        throw .badRequest("the parameter \(name) is given twice")
      }
    }
    let given = parameters.filter { $0.name != "_" && !$0.value.isEmpty }
    all = known.flatMap { name in given.filter { $0.name == name } } + given.filter { !known.contains($0.name) }
    (self.values, self.known) = (values, known)
  }

  /// The value of a parameter; nil when it is missing or empty.
  subscript(name: String) -> String? { values[ExactText(name)].flatMap { $0.isEmpty ? nil : $0 } }

  /// Whether a parameter is given, even without a value.
  func has(_ name: String) -> Bool { values[ExactText(name)] != nil }

  /// The value of a parameter that is known. Otherwise the name is that of a field.
  func option(_ name: String) -> String? { known.contains(name) ? self[name] : nil }

  func number(_ name: String) throws(Refusal) -> UInt64? {
    guard let text = self[name] else { return nil }
    guard let number = UInt64(text) else {
      throw .badRequest("the parameter \(name) must be a non-negative integer, not \(text)")
    }
    return number
  }

  /// How many changes or files a page may have.
  func limit() throws(Refusal) -> Int { Int(min(max(1, try number("limit") ?? 100), UInt64(Query.maximumLimit))) }

  func object(_ name: String) throws(Refusal) -> JSON? {
    guard let text = self[name] else { return nil }
    guard let json = try? JSON(parsingExactly: Array(text.utf8)), json.object != nil else {
      let other =
        name == "after" ? "pass the value of \"next\" from the previous page" : "you can also write \(name).FIELD=VALUE"
      throw .badRequest("the parameter \(name) must be a JSON object, not \(text); \(other)")
    }
    return json
  }

  /// A known parameter, converted by `parse`, whose error says which values are expected.
  func value<Value>(_ name: String, _ parse: (String) throws -> Value) throws(Refusal) -> Value? {
    guard let text = option(name) else { return nil }
    do { return try parse(text) } catch { throw .badRequest("\(name)=\(text): \(error)") }
  }

  /// Whether a parameter is on: `reverse`, `reverse=1` or `reverse=true`.
  func flag(_ name: String) throws(Refusal) -> Bool {
    switch values[ExactText(name)] {
    case nil, "0", "false": return false
    case "", "1", "true": return true
    case let text?: throw .badRequest("the parameter \(name) must be true or false, not \(text)")
    }
  }
}

import ByteCoding
import Registry

/// The parameters of a query, each given at most once.
struct Parameters {
  private var values: [ExactText: String] = [:]

  /// - Parameter known: the names that have a meaning. Another one is probably a typing error, so it is refused.
  ///   Only `_` is not: libraries add it to get past caches.
  init(_ parameters: [(name: String, value: String)], known: [String]) throws(Refusal) {
    for (name, value) in parameters where name != "_" {
      guard known.contains(where: { $0.isExactly(name) }) else {
        throw .badRequest(
          known.isEmpty
            ? "there are no parameters here, and so no \(name)"
            : "there is no parameter \(name); there are: \(known.joined(separator: ", "))")
      }
      guard values.updateValue(value, forKey: ExactText(name)) == nil else {
        throw .badRequest("the parameter \(name) is given twice")
      }
    }
  }

  /// The value of a parameter; nil when it is missing or empty.
  subscript(name: String) -> String? { values[ExactText(name)].flatMap { $0.isEmpty ? nil : $0 } }

  func number(_ name: String) throws(Refusal) -> UInt64? {
    guard let text = self[name] else { return nil }
    guard let number = UInt64(text) else { throw .badRequest("\(name) is a number, not \(text)") }
    return number
  }

  /// How many changes or files a page may have.
  func limit() throws(Refusal) -> Int { Int(min(max(1, try number("limit") ?? 100), ListRequest.maximumLimit)) }

  /// The steps of a write, which end with its signatures when the client has asked for that.
  func waiting(_ step: Step) throws(Refusal) -> Step {
    switch self["wait"] {
    case nil: return step
    case "signed": return step.untilSigned
    case let text?: throw .badRequest("wait is signed, not \(text)")
    }
  }

  /// Whether a parameter is on: `reverse`, `reverse=1` or `reverse=true`.
  func flag(_ name: String) throws(Refusal) -> Bool {
    switch values[ExactText(name)] {
    case nil, "0", "false": return false
    case "", "1", "true": return true
    case let text?: throw .badRequest("\(name) is true or false, not \(text)")
    }
  }
}

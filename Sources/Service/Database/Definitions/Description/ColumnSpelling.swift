package import JSON
package import SchemaJSON

/// How tables write the cells of a field: its member `spelling` in a description. Only tools that read and write tables use
/// it, so it has no effect on a view.
package struct ColumnSpelling: Sendable, Equatable {
  /// By the decimal mark. The other mark, a space or an apostrophe may stand between thousands.
  package enum Number: String, Sendable, CaseIterable {
    case point = "1,234.5"
    case comma = "1.234,5"
  }

  package enum DateOrder: String, Sendable, CaseIterable {
    case monthFirst = "M/D/Y"
    case dayFirst = "D/M/Y"
    case yearFirst = "Y/M/D"
  }

  package var number: Number?
  /// A sign before or after a number, such as `%`, which is left out.
  package var unit: String?
  package var date: DateOrder?
  /// The earliest year that two digits can mean. Without it, a year needs four.
  package var firstYear: Int?
  /// The cells that mean no value.
  package var missing: [String] = []
  /// What the header has for a column that needed another name: nothing, or the name of an earlier column.
  package var header: String?

  package static let firstYears = 1_000...9_900

  package init() {}

  package init(_ json: JSON) throws(FormError) {
    _ = try json.members(["number", "unit", "date", "firstYear", "missing", "header"])
    func read<T>(_ name: String, _ expected: String, _ convert: (JSON) -> T?) throws(FormError) -> T? {
      guard let member = json[name] else { return nil }
      guard let value = convert(member) else { throw FormError("expected \(expected), found \(member)").inside(name) }
      return value
    }
    number = try read("number", "\"1,234.5\" or \"1.234,5\"") { Number(rawValue: $0.string ?? "") }
    unit = try read("unit", "a string (allowed only with \"number\")") { json["number"] == .none ? nil : $0.string }
    date = try read("date", "M/D/Y, D/M/Y or Y/M/D") { DateOrder(rawValue: $0.string ?? "") }
    firstYear = try read("firstYear", "a year") { (year) -> Int? in
      year.integer.flatMap { Self.firstYears.contains(Int($0)) ? Int($0) : nil }
    }
    missing = try read("missing", "a list") { $0.array?.map { $0.string ?? $0.text() } } ?? []
    header = try read("header", "a text") { $0.string }
  }

  package var json: JSON {
    var object = JSONObject()
    for (name, text) in [("number", number?.rawValue), ("unit", unit), ("date", date?.rawValue), ("header", header)] {
      if let text { object[name] = .string(text) }
    }
    if let firstYear { object["firstYear"] = .integer(Int64(firstYear)) }
    if !missing.isEmpty { object["missing"] = .array(missing.map { .string($0) }) }
    return .object(object)
  }
}

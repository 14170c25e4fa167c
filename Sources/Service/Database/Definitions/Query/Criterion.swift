import ByteCoding
package import CompactEncoding
package import JSON
package import SchemaJSON

/// A comparison of one field with a value. As in SQL, a field without a value fails each comparison with one.
package struct Criterion: Sendable {
  /// In the order of their numbers in a ``Patch``.
  package enum Comparison: String, CaseIterable, Sendable {
    case eq, ne, lt, lte, gt, gte

    package var sign: String { [.eq: "=", .ne: "!=", .lt: "<", .lte: "<=", .gt: ">", .gte: ">="][self] ?? "" }
    var isLower: Bool { self == .gt || self == .gte }
    var isRange: Bool { self != .eq && self != .ne }

    /// - Parameter order: negative, zero or positive if the field's value is less than, equal to or greater than the
    /// other.
    func holds(_ order: Int) -> Bool {
      switch self {
      case .eq: order == 0
      case .ne: order != 0
      case .lt: order < 0
      case .lte: order <= 0
      case .gt: order > 0
      case .gte: order >= 0
      }
    }

    fileprivate static let signs = [("==", .eq), ("<>", .ne)] + [ne, lte, gte, eq, lt, gt].map { ($0.sign, $0) }
  }

  package let field: RecordCollection.Field
  package let comparison: Comparison
  /// The value to compare with; null stands for a missing value.
  package let value: Value
  /// Whether the value can be encoded as a bound of a key. 2.5 cannot for an integer field, yet can be compared with
  /// it.
  var fitsKey = true
  /// Whether it was given as a bound of a key, whose order the caller then expects.
  package var isBound = false

  package init(_ field: RecordCollection.Field, _ comparison: Comparison, _ value: Value) {
    (self.field, self.comparison, self.value) = (field, comparison, field.normal(value))
    fitsKey = !comparison.isRange || !self.value.isAbsent
  }

  package func holds(for record: Value) -> Bool {
    let found = field.normal(field.value(in: record))
    if found.isAbsent || value.isAbsent {
      return comparison == .eq ? found.isAbsent == value.isAbsent : comparison == .ne && !found.isAbsent
    }
    return comparison.holds(found.order(value))
  }
}

extension RecordCollection {
  /// Reads conditions as people type them, or a list of such texts and of `[FIELD, SIGN, VALUE]`.
  package func conditions(_ json: JSON) throws(FormError) -> [Criterion] {
    var found: [Criterion] = []
    for item in json.array ?? [json] {
      if let text = item.string {
        found += try conditions(typed: text)
      } else if let parts = item.array, parts.count == 3, let path = parts[0].string,
        let sign = Criterion.Comparison.signs.first(where: { $0.0 == parts[1].string })
      {
        found.append(try condition(field(path), sign.1, parts[2]))
      } else {
        throw FormError("expected a condition like \"count<3\" or [\"count\", \"<\", 3], found \(item)")
      }
    }
    return found
  }

  /// Reads `FIELD SIGN VALUE`, also several with `and` between them. No value stands for none, and one in quotation marks for
  /// just that text.
  package func conditions(typed text: String) throws(FormError) -> [Criterion] {
    guard var next = beginning(of: text[...]) else {
      let name = text.prefix { !"<>=!".contains($0) }
      if name.count < text.count { _ = try field(String(name.trimmed { $0 == " " })) }
      throw FormError("expected a field, one of = != < <= > >=, and a value, found \(text.prefix(100))")
    }
    var found: [Criterion] = []
    while true {
      let (field, comparison, rest) = next
      let isQuoted = { (value: Substring) in
        value.count > 1 && "'\"".contains(value.first ?? " ") && value.first == value.last
      }
      let more = rest.indices.lazy.filter { rest[$0...].prefix(5).lowercased() == " and " }.compactMap { place in
        let value = rest[..<place].trimmed { $0 == " " }
        let isWhole = isQuoted(value) || !"'\"".contains(value.first ?? " ")
        return isWhole ? self.beginning(of: rest[place...].dropFirst(5)).map { (value: value, next: $0) } : nil
      }.first
      let value = more?.value ?? rest.trimmed { $0 == " " }
      // A mistyped second condition would become part of the value, and silently select other records.
      let isOneText = isQuoted(value) && value.count { $0 == value.first } == 2
      guard isOneText || !value.contains(where: "<>=".contains) else {
        throw FormError(
          "the value \(value.prefix(100)) contains <, > or =, so it looks like another condition. If it is a "
            + "value, put it in quotation marks. Otherwise, join the conditions with \"and\", and begin each with "
            + "one of these fields: \(fields.map(\.path).joined(separator: ", "))")
      }
      var json =
        value.isEmpty ? .null : json(String(isQuoted(value) ? value.dropFirst().dropLast() : value), for: field)
      // Where any value fits, only quotation marks tell a text from a number.
      if field.takesAnyJSON, let typed = try? JSON(parsingExactly: Array(value.utf8)), !typed.isNull { json = typed }
      found.append(try condition(field, comparison, json))
      guard let more else { return found }
      next = more.next
    }
  }

  private typealias Beginning = (Field, Criterion.Comparison, Substring)

  /// Splits off a leading field and comparison sign. Names can contain spaces and signs, so the longest match wins.
  private func beginning(of text: Substring) -> Beginning? {
    let text = text.drop { $0 == " " }
    for field in fields.filter({ text.utf8.starts(with: $0.path.utf8) }).sorted(by: { $0.path.count > $1.path.count }) {
      let rest = Substring(text.utf8.dropFirst(field.path.utf8.count)).drop { $0 == " " }
      guard let sign = Criterion.Comparison.signs.first(where: { rest.hasPrefix($0.0) }) else { continue }
      return (field, sign.1, rest.dropFirst(sign.0.count))
    }
    return nil
  }

  package func condition(
    _ field: Field, _ comparison: Criterion.Comparison, _ json: JSON
  ) throws(FormError) -> Criterion {
    try field.requireExactBound(json)
    guard json.double != nil, let type = field.primitive?.rawValue, Field.isNumber(type), type != "float32" else {
      return Criterion(field, comparison, try value(json, of: field))
    }
    var condition = Criterion(field, comparison, Value(json))
    condition.fitsKey = (try? value(json, of: field)) == condition.value
    return condition
  }
}

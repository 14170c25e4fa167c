import JSON

/// The types of scalars in YAML 1.1. Dates, `.inf` and `.nan` stay text, since JSON has no form for them.
enum YAMLScalar {
  /// The value of a scalar that has quotes or a tag.
  static func value(_ word: String, tag: String?) -> JSON {
    switch tag {
    case "tag:yaml.org,2002:null": .null
    case "tag:yaml.org,2002:bool", "tag:yaml.org,2002:int": plain(word.lowercased())
    case "tag:yaml.org,2002:float": Double(word).flatMap { $0.isFinite ? .double($0) : nil } ?? plain(word)
    default: .string(word)
    }
  }

  static func plain(_ word: String) -> JSON {
    switch word {
    case "", "~", "null", "Null", "NULL": .null
    case "true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON": true
    case "false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF": false
    default: number(word) ?? .string(word)
    }
  }

  private static func number(_ word: String) -> JSON? {
    let sign = word.prefix(word.hasPrefix("-") || word.hasPrefix("+") ? 1 : 0)
    let body = word.dropFirst(sign.count)
    guard word.utf8.count < 40, word.dropFirst(word.hasPrefix(".") ? 1 : sign.count).first?.isNumber == true
    else { return nil }
    let digits = String(body.filter { $0 != "_" })
    if body.contains(":") { return sexagesimal(body).map { .double(sign == "-" ? -$0 : $0) } }
    if body.contains(".") {
      // An exponent needs its sign, so `1.5e3` is text.
      let exponent = body.drop { $0.isNumber || $0 == "." || $0 == "_" }
      guard ["", "e+", "e-"].contains(exponent.prefix(2).lowercased()), !exponent.contains("_") else { return nil }
      return Double(sign + digits).flatMap { $0.isFinite ? .double($0) : nil }
    }
    let (radix, start) = ["0x": (16, 2), "0b": (2, 2)][body.prefix(2)] ?? (body.hasPrefix("0") ? 8 : 10, 0)
    guard case let rest = digits.dropFirst(start), rest.allSatisfy(\.isHexDigit) else { return nil }
    return Int128(sign + rest, radix: radix).map { Int64(exactly: $0).map(JSON.integer) ?? .double(Double($0)) }
  }

  /// A number in base 60, such as `1:30` for 90.
  private static func sexagesimal(_ text: Substring) -> Double? {
    let (whole, fraction) = (text.prefix { $0 != "." }, text.drop { $0 != "." }.filter { $0 != "_" })
    let places = whole.split(separator: ":", omittingEmptySubsequences: false)
    guard text.allSatisfy("0123456789:._".contains), !fraction.isEmpty || !text.hasPrefix("0"),
      places.dropFirst().allSatisfy({ $0.count <= 2 && (Int($0) ?? 60) < 60 }), let rest = Double("0" + fraction)
    else { return nil }
    return places.compactMap { Double($0.filter(\.isNumber)) }.reduce(0) { $0 * 60 + $1 } + rest
  }
}

/// An error in a JSON text.
public struct JSONError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The byte offset at which the parser stopped.
  public let offset: Int
  /// What is wrong at that offset.
  public let reason: String

  /// A one-line message.
  public var description: String { "invalid JSON at byte \(offset): \(reason)" }
}

extension JSON {
  /// Parses a complete UTF-8 text.
  ///
  /// - Throws: ``JSONError`` with the offset of the first byte that does not fit.
  public init(parsing bytes: [UInt8]) throws(JSONError) {
    var parser = JSONParser(bytes: bytes)
    self = try parser.document()
  }

  /// Parses a complete text.
  public init(parsing text: some StringProtocol) throws(JSONError) { try self.init(parsing: Array(text.utf8)) }

  /// Parses a complete UTF-8 text and keeps the exact value of every number, whatever its size. For values that are
  /// passed on.
  ///
  /// The enum has no case for a number that a double would change. Such a number is an ``object(_:)`` without members
  /// that carries the number's text. ``unsigned``, ``double``, ``object`` and the writer handle such an object, so
  /// their callers need not know.
  package init(parsingExactly bytes: [UInt8]) throws(JSONError) {
    var parser = JSONParser(bytes: bytes)
    parser.keepsNumbers = true
    self = try parser.document()
  }
}

struct JSONParser {
  let bytes: [UInt8]
  var position = 0
  var depth = 0
  /// Whether to keep the text of numbers that a double would change.
  var keepsNumbers = false

  init(bytes: [UInt8]) { self.bytes = bytes }

  var current: UInt8? { position < bytes.count ? bytes[position] : nil }

  func failure(_ reason: String) -> JSONError { JSONError(offset: position, reason: reason) }

  mutating func document() throws(JSONError) -> JSON {
    let value = try value()
    skipSpace()
    guard position == bytes.count else { throw failure("unexpected text after the value") }
    return value
  }

  mutating func skipSpace() {
    while let byte = current, byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 { position += 1 }
  }

  mutating func value() throws(JSONError) -> JSON {
    skipSpace()
    switch current {
    case nil: throw failure("the text ends where a value is expected")
    case UInt8(ascii: "{"): return .object(try object())
    case UInt8(ascii: "["): return .array(try array())
    case UInt8(ascii: "\""): return .string(try string())
    case UInt8(ascii: "t"): return try literal("true", .bool(true))
    case UInt8(ascii: "f"): return try literal("false", .bool(false))
    case UInt8(ascii: "n"): return try literal("null", .null)
    case let byte? where byte == UInt8(ascii: "-") || (0x30...0x39).contains(byte): return try number()
    default: throw nonNumber() ?? failure("expected a value")
    }
  }

  /// Python writes these words for floats that JSON lacks.
  private func nonNumber() -> JSONError? {
    ["NaN", "Infinity"].first { bytes[position...].starts(with: $0.utf8) }.map {
      failure("\($0) is not allowed in JSON; write null for a missing number")
    }
  }

  mutating func literal(_ text: StaticString, _ value: JSON) throws(JSONError) -> JSON {
    let end = position + text.utf8CodeUnitCount
    guard end <= bytes.count else {
      throw failure("unknown word: expected true, false, null or a string in double quotes")
    }
    for i in 0..<text.utf8CodeUnitCount where bytes[position + i] != text.utf8Start[i] {
      throw failure("unknown word: expected true, false, null or a string in double quotes")
    }
    position = end
    return value
  }

  mutating func enter() throws(JSONError) {
    depth += 1
    guard depth <= JSON.maximumDepth else { throw failure("nested deeper than \(JSON.maximumDepth) levels") }
    position += 1
    skipSpace()
  }

  mutating func array() throws(JSONError) -> [JSON] {
    try enter()
    defer { depth -= 1 }
    var items: [JSON] = []
    if take(UInt8(ascii: "]")) { return items }
    while true {
      items.append(try value())
      skipSpace()
      if take(UInt8(ascii: "]")) { return items }
      guard take(UInt8(ascii: ",")) else { throw failure("expected , or ]") }
      skipSpace()
      if current == UInt8(ascii: "]") { throw failure("trailing comma") }
    }
  }

  mutating func object() throws(JSONError) -> JSONObject {
    try enter()
    defer { depth -= 1 }
    var object = JSONObject()
    if take(UInt8(ascii: "}")) { return object }
    while true {
      skipSpace()
      guard current == UInt8(ascii: "\"") else {
        throw failure(
          current == UInt8(ascii: "}") ? "trailing comma" : "expected a field name in double quotes")
      }
      let key = try string()
      skipSpace()
      guard take(UInt8(ascii: ":")) else { throw failure("expected :") }
      object[key] = try value()
      skipSpace()
      if take(UInt8(ascii: "}")) { return object }
      guard take(UInt8(ascii: ",")) else { throw failure("expected , or }") }
    }
  }

  mutating func take(_ byte: UInt8) -> Bool {
    guard current == byte else { return false }
    position += 1
    return true
  }

  mutating func number() throws(JSONError) -> JSON {
    let start = position
    var integral = true
    _ = take(UInt8(ascii: "-"))
    if !take(UInt8(ascii: "0")) { try digits() }
    if take(UInt8(ascii: ".")) {
      integral = false
      try digits()
    }
    if take(UInt8(ascii: "e")) || take(UInt8(ascii: "E")) {
      integral = false
      if !take(UInt8(ascii: "+")) { _ = take(UInt8(ascii: "-")) }
      try digits()
    }
    let text = String(decoding: bytes[start..<position], as: UTF8.self)
    if integral, text != "-0", let value = Int64(text) { return .integer(value) }
    let value = Double(text) ?? .infinity
    if keepsNumbers, !DecimalNumber.isKept(text, by: value) { return .object(JSONObject(number: text)) }
    guard value.isFinite else { throw failure("number out of range") }
    return .double(value)
  }

  mutating func digits() throws(JSONError) {
    let start = position
    while let byte = current, (0x30...0x39).contains(byte) { position += 1 }
    guard position > start else { throw nonNumber() ?? failure("expected a digit") }
  }
}

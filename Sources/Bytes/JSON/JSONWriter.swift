extension JSON: CustomStringConvertible {
  /// The value as one line of JSON, as `JSON.stringify` writes it.
  public var description: String { text() }

  /// The value as JSON text.
  ///
  /// - Parameter indentation: spaces per level; 0 writes one line.
  public func text(indentation: Int = 0) -> String {
    String(decoding: utf8(indentation: indentation), as: UTF8.self)
  }

  /// The value as UTF-8 JSON text.
  ///
  /// - Parameter indentation: spaces per level; 0 writes one line.
  public func utf8(indentation: Int = 0) -> [UInt8] {
    var output: [UInt8] = []
    write(to: &output, indentation: indentation, level: 0)
    return output
  }

  /// Appends the value to `output` as one line, for callers that fill their own buffer.
  public func write(to output: inout [UInt8]) { write(to: &output, indentation: 0, level: 0) }

  private func write(to output: inout [UInt8], indentation: Int, level: Int) {
    switch self {
    case .null: output.append(contentsOf: "null".utf8)
    case .bool(let value): output.append(contentsOf: (value ? "true" : "false").utf8)
    case .integer(let value): output.append(contentsOf: String(value).utf8)
    case .double(let value): output.append(contentsOf: JSON.number(value).utf8)
    case .string(let text): JSON.quote(text, to: &output)
    case .array(let items):
      JSON.list(items, "[", "]", to: &output, indentation, level) { item, output in
        item.write(to: &output, indentation: indentation, level: level + 1)
      }
    case .object(let object):
      if let number = object.number { return output.append(contentsOf: number.utf8) }
      JSON.list(Array(object), "{", "}", to: &output, indentation, level) { member, output in
        JSON.quote(member.key, to: &output)
        output.append(UInt8(ascii: ":"))
        if indentation > 0 { output.append(UInt8(ascii: " ")) }
        member.value.write(to: &output, indentation: indentation, level: level + 1)
      }
    }
  }

  private static func list<T>(
    _ items: [T], _ open: Unicode.Scalar, _ close: Unicode.Scalar, to output: inout [UInt8], _ indentation: Int,
    _ level: Int, _ body: (T, inout [UInt8]) -> Void
  ) {
    output.append(UInt8(ascii: open))
    for (i, item) in items.enumerated() {
      if i > 0 { output.append(UInt8(ascii: ",")) }
      newline(to: &output, indentation, level + 1)
      body(item, &output)
    }
    if !items.isEmpty { newline(to: &output, indentation, level) }
    output.append(UInt8(ascii: close))
  }

  private static func newline(to output: inout [UInt8], _ indentation: Int, _ level: Int) {
    guard indentation > 0 else { return }
    output.append(0x0a)
    output.append(contentsOf: repeatElement(0x20, count: indentation * level))
  }

  /// The number as ECMAScript's `Number::toString` writes it: the shortest digits that read back as the same number.
  static func number(_ value: Double) -> String {
    guard value.isFinite else { return "null" }
    if value == 0 { return "0" }
    if value.magnitude < 9e15, value == value.rounded(.towardZero) { return String(Int64(value)) }
    return DecimalNumber.text(value)
  }

  private static func quote(_ text: String, to output: inout [UInt8]) {
    output.append(UInt8(ascii: "\""))
    defer { output.append(UInt8(ascii: "\"")) }
    var text = text
    let isPlain = text.withUTF8 { bytes in
      guard bytes.allSatisfy({ $0 >= 0x20 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }) else {
        return false
      }
      output.append(contentsOf: bytes)
      return true
    }
    if isPlain { return }
    for byte in text.utf8 {
      switch byte {
      case UInt8(ascii: "\""), UInt8(ascii: "\\"):
        output.append(UInt8(ascii: "\\"))
        output.append(byte)
      case 0x08: output.append(contentsOf: "\\b".utf8)
      case 0x09: output.append(contentsOf: "\\t".utf8)
      case 0x0a: output.append(contentsOf: "\\n".utf8)
      case 0x0c: output.append(contentsOf: "\\f".utf8)
      case 0x0d: output.append(contentsOf: "\\r".utf8)
      case 0..<0x20:
        let digits = String(byte, radix: 16)
        output.append(contentsOf: (digits.utf8.count == 1 ? "\\u000" : "\\u00").utf8)
        output.append(contentsOf: digits.utf8)
      default: output.append(byte)
      }
    }
  }
}

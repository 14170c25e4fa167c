import ByteCoding
package import JSON

/// The encoding of values and blocks in the lines of `ab-apply(5)`. The program chooses it.
public enum ApplyEncoding: String, Sendable, Hashable, CaseIterable {
  /// A string of lowercase hex digits.
  case hex
  /// A string with the text itself.
  case utf8
  /// A JSON value. The bytes are its text.
  case json
}

extension ApplyEncoding {
  /// The object that contains the bytes for the program: `{"value":…}`, or `{"hex":…}` for bytes that do not fit the
  /// chosen encoding.
  func carried(_ bytes: [UInt8]) -> JSONObject {
    switch self {
    case .hex: JSONObject([("value", .string(Hex.encode(bytes)))])
    case .utf8:
      if let text = String(validating: bytes, as: UTF8.self) {
        JSONObject([("value", .string(text))])
      } else {
        JSONObject([("hex", .string(Hex.encode(bytes)))])
      }
    case .json:
      if let value = try? JSON(parsingExactly: bytes) {
        JSONObject([("value", value)])
      } else {
        JSONObject([("hex", .string(Hex.encode(bytes)))])
      }
    }
  }

  /// The bytes of a block that the program appends; nil when the value does not fit the encoding.
  package func bytes(of value: JSON) -> [UInt8]? {
    switch self {
    case .hex: value.string.flatMap { Hex.decode($0) }
    case .utf8: value.string.map { Array($0.utf8) }
    case .json: value.utf8()
    }
  }
}

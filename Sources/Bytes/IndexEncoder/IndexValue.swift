import ByteCoding

/// A field of a tuple. Texts are compared and sorted by their bytes.
public enum IndexValue: Sendable, Hashable {
  /// A value that was not given. A UINT field refuses it.
  case undefined
  /// No value. It is written as 0, false or empty.
  case null
  /// A number.
  case uint(UInt64)
  /// +∞, which sorts after every number.
  case infinity
  /// Bytes.
  case buffer([UInt8])
  /// Text.
  case string(String)
  /// A truth value.
  case bool(Bool)

  /// The value as the reference prints it in messages.
  var text: String {
    switch self {
    case .undefined: "undefined"
    case .null: "null"
    case .uint(let number): String(number)
    case .infinity: "Infinity"
    case .buffer(let bytes): "\(bytes.count) bytes"
    case .string(let text): text
    case .bool(let value): String(value)
    }
  }

  /// Whether the value counts as true: not missing, null, 0, false or empty text.
  var isTruthy: Bool {
    switch self {
    case .undefined, .null: false
    case .uint(let number): number != 0
    case .infinity, .buffer: true
    case .string(let text): !text.isEmpty
    case .bool(let value): value
    }
  }
}

extension IndexValue {
  public static func == (a: IndexValue, b: IndexValue) -> Bool {
    switch (a, b) {
    case (.undefined, .undefined), (.null, .null), (.infinity, .infinity): true
    case (.uint(let a), .uint(let b)): a == b
    case (.buffer(let a), .buffer(let b)): a == b
    case (.string(let a), .string(let b)): a.isExactly(b)
    case (.bool(let a), .bool(let b)): a == b
    default: false
    }
  }
}

import JSON

/// Finds the end of a JSON array or object byte by byte, and notices early when the text is invalid.
///
/// The scanner checks only brackets, names, colons and commas, and leaves the rest to the parser. So it notices a
/// missing bracket where the next entry begins, not only at the end of the file.
struct ValueScanner {
  enum Progress {
    case unfinished, finished, invalid
  }

  private enum Expected {
    /// A value, or the end of the array in the second case.
    case value, valueOrEnd
    /// The name of a member, or the end of the object in the second case.
    case name, nameOrEnd
    case colon
    /// A comma or the end of the array or object.
    case comma
  }

  /// For each open bracket, whether it belongs to an object.
  private var isObject: [Bool] = []
  private var expected = Expected.value
  private var isInText = false
  private var isEscaped = false
  private var isInWord = false

  mutating func take(_ byte: UInt8) -> Progress {
    if isInText {
      if isEscaped {
        isEscaped = false
      } else if byte == UInt8(ascii: "\\") {
        isEscaped = true
      } else if byte == UInt8(ascii: "\"") {
        isInText = false
      }
      return byte < 0x20 ? .invalid : .unfinished
    }
    switch byte {
    case 0x20, 0x09, 0x0a, 0x0d:
      isInWord = false
      return .unfinished
    case UInt8(ascii: "{"), UInt8(ascii: "["):
      guard takesValue, isObject.count <= JSON.maximumDepth else { return .invalid }
      isObject.append(byte == UInt8(ascii: "{"))
      expected = byte == UInt8(ascii: "{") ? .nameOrEnd : .valueOrEnd
    case UInt8(ascii: "}"), UInt8(ascii: "]"):
      let canEnd = expected == .comma || expected == (byte == UInt8(ascii: "}") ? .nameOrEnd : .valueOrEnd)
      guard canEnd, isObject.last == (byte == UInt8(ascii: "}")) else { return .invalid }
      isObject.removeLast()
      expected = .comma
      isInWord = false
      if isObject.isEmpty { return .finished }
    case UInt8(ascii: ","):
      guard expected == .comma else { return .invalid }
      expected = isObject.last == true ? .name : .value
      isInWord = false
    case UInt8(ascii: ":"):
      guard expected == .colon else { return .invalid }
      expected = .value
    case UInt8(ascii: "\""):
      switch expected {
      case .name, .nameOrEnd: expected = .colon
      case .value, .valueOrEnd: expected = .comma
      case .colon, .comma: return .invalid
      }
      isInText = true
    default:
      if isInWord { return .unfinished }
      guard takesValue else { return .invalid }
      isInWord = true
      expected = .comma
    }
    return .unfinished
  }

  private var takesValue: Bool { expected == .value || expected == .valueOrEnd }
}

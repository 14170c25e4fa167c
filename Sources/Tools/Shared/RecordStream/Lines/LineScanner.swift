import ByteCoding
import Glibc
import HypercoreCrypto

/// Parses the most frequent records without a JSON tree: nodes, blocks of logs and blocks of views in the form that our
/// tools write.
///
/// It accepts only lines of exactly this form: `type` first, no white space, no escapes, each member at most once and
/// of the usual kind. For any other line it returns nil, and the general parser decides.
package final class LineScanner {
  private let keys = KeyTexts()

  /// Creates a scanner with an empty key cache.
  package init() {}

  /// Parses a line; nil when the general parser must read it.
  package func record(_ line: UnsafeRawBufferPointer) -> StreamRecord? {
    guard let base = line.baseAddress else { return nil }
    var cursor = LineCursor(position: base, end: base + line.count, keys: keys)
    guard cursor.take("{\"type\":\""), let type = cursor.restOfString() else { return nil }
    if type.is("node") { return cursor.node().map { .node($0) } }
    if type.is("block") { return cursor.block().map { .block($0) } }
    if type.is("append") { return cursor.append().map { .append($0) } }
    return nil
  }
}

struct LineCursor {
  var position: UnsafeRawPointer
  let end: UnsafeRawPointer
  let keys: KeyTexts

  /// Skips the given bytes; false when the line continues differently.
  @inline(__always)
  mutating func take(_ text: StaticString) -> Bool {
    let count = text.utf8CodeUnitCount
    guard end - position >= count, memcmp(position, text.utf8Start, count) == 0 else { return false }
    position += count
    return true
  }

  /// The text up to the next quotation mark, which is skipped. The caller must check that the text has no escapes.
  @inline(__always)
  mutating func restOfString() -> UnsafeRawBufferPointer? {
    guard let quote = memchr(position, Int32(UInt8(ascii: "\"")), end - position) else { return nil }
    let text = UnsafeRawBufferPointer(start: position, count: UnsafeRawPointer(quote) - position)
    position = UnsafeRawPointer(quote) + 1
    return text
  }

  /// The name of the next member, whose value follows; nil at the end of the object or when the line is malformed.
  @inline(__always)
  mutating func memberName() -> UnsafeRawBufferPointer? {
    guard take(",\"") else { return nil }
    guard let name = restOfString(), take(":") else {
      // Skip the rest, so that the malformed line does not seem to end correctly here.
      position = end
      return nil
    }
    return name
  }

  /// Whether only the closing brace of the object is left.
  @inline(__always)
  var isAtEnd: Bool { end - position == 1 && position.load(as: UInt8.self) == UInt8(ascii: "}") }

  /// Parses an integer of up to 15 digits.
  @inline(__always)
  mutating func number() -> UInt64? {
    var value: UInt64 = 0
    let start = position
    while position < end {
      let digit = position.load(as: UInt8.self) &- 48
      guard digit < 10 else { break }
      value = value &* 10 &+ UInt64(digit)
      position += 1
      if position - start > 15 { return nil }
    }
    let count = position - start
    guard count == 1 || count > 1 && start.load(as: UInt8.self) != 48, position < end else { return nil }
    switch position.load(as: UInt8.self) {
    case UInt8(ascii: ","), UInt8(ascii: "}"): return value
    default: return nil
    }
  }

  /// Parses a string of hex digits.
  @inline(__always)
  mutating func bytes() -> [UInt8]? {
    guard take("\""), let text = restOfString() else { return nil }
    return Hex.decode(digits: text)
  }

  /// Parses a key in z-base-32.
  @inline(__always)
  mutating func key() -> Fixed32? {
    guard end - position > KeyTexts.textLength + 1, take("\"") else { return nil }
    guard let key = keys.key(position) else { return nil }
    position += KeyTexts.textLength
    return take("\"") ? key : nil
  }

  @inline(__always)
  mutating func flag() -> Bool? { take("true") ? true : take("false") ? false : nil }

  @inline(__always)
  mutating func heads() -> [Checkout]? {
    guard take("[") else { return nil }
    var heads: [Checkout] = []
    if take("]") { return heads }
    while true {
      guard take("{\"core\":"), let core = key(), take(",\"length\":"), let length = number(), take("}") else {
        return nil
      }
      heads.append(Checkout(key: core, length: length))
      if take("]") { return heads }
      guard take(",") else { return nil }
    }
  }
}

extension UnsafeRawBufferPointer {
  @inline(__always)
  func `is`(_ text: StaticString) -> Bool {
    count == text.utf8CodeUnitCount && (count == 0 || memcmp(baseAddress.unsafelyUnwrapped, text.utf8Start, count) == 0)
  }
}

/// The name that people give a node: 1 to 48 ASCII letters, digits, `.`, `_` and `-`, starting with a letter or a
/// digit.
///
/// Such a name is safe in any terminal, log and shell. It is always shorter than a key, so a command can accept
/// either.
public struct NodeName: Hashable, Sendable, CustomStringConvertible {
  public static let maximumCount = 48

  public let description: String

  /// Creates a name; nil when the text is not a valid one.
  public init?(_ text: String) {
    guard 1...Self.maximumCount ~= text.utf8.count, text.utf8.allSatisfy(Self.isAllowed),
      text.utf8.first.map(Self.isAlphanumeric) == true
    else { return nil }
    description = text
  }

  /// Creates a valid name from any text, such as a host name, by replacing what is not allowed.
  public init(nearest text: String) {
    let bytes = text.utf8.drop { !Self.isAlphanumeric($0) }.prefix(Self.maximumCount)
    let name = String(decoding: bytes.map { Self.isAllowed($0) ? $0 : UInt8(ascii: "-") }, as: UTF8.self)
    description = name.isEmpty ? "node" : name
  }

  private static func isAlphanumeric(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
      UInt8(ascii: "0")...UInt8(ascii: "9"):
      true
    default: false
    }
  }

  private static func isAllowed(_ byte: UInt8) -> Bool {
    isAlphanumeric(byte) || byte == UInt8(ascii: ".") || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "-")
  }
}

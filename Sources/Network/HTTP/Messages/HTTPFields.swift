import ByteCoding

/// The header fields of a message, in order. Names are equal whatever their case.
public struct HTTPFields: Sendable {
  /// The name and value of each field.
  public private(set) var all: [(name: String, value: String)]

  public init(_ all: [(name: String, value: String)] = []) { self.all = all }

  /// All values of a field, in order.
  public func values(_ name: String) -> [String] {
    all.filter { Self.isSame($0.name, name) }.map(\.value)
  }

  /// The value of a field, several ones joined by commas. Setting a value replaces all of them.
  public subscript(name: String) -> String? {
    get {
      let values = values(name)
      return values.isEmpty ? nil : values.joined(separator: ", ")
    }
    set {
      all.removeAll { Self.isSame($0.name, name) }
      if let newValue { all.append((name, newValue)) }
    }
  }

  /// The content codings that clients and proxies compress with.
  public static let compressions = ["gzip", "deflate", "br", "zstd"]

  /// The items of a value that is a list (RFC 9110 §5.6.1).
  public static func items(_ value: String) -> [String] {
    value.split(separator: ",").map { trimmed($0) }.filter { !$0.isEmpty }
  }

  /// A text without the spaces and tabs around it.
  static func trimmed(_ text: Substring) -> String {
    String(decoding: text.utf8.trimmed { $0 == 0x20 || $0 == 0x09 }, as: UTF8.self)
  }

  private static func isSame(_ a: String, _ b: String) -> Bool {
    a.utf8.count == b.utf8.count && zip(a.utf8, b.utf8).allSatisfy { lowercased($0) == lowercased($1) }
  }

  private static func lowercased(_ byte: UInt8) -> UInt8 { (0x41...0x5a).contains(byte) ? byte | 0x20 : byte }
}

extension HTTPFields: ExpressibleByDictionaryLiteral {
  public init(dictionaryLiteral elements: (String, String)...) {
    self.init(elements.map { (name: $0, value: $1) })
  }
}

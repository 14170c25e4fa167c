import ByteCoding

/// The target of a request, split into the segments of its path and the parameters of its query.
public struct RequestTarget: Sendable, Equatable {
  /// The path as it was sent, without the query: `/entries/a%2Fb`.
  public var path: String
  /// The names and values of the query, decoded.
  public var parameters: [(name: String, value: String)]

  public static func == (a: RequestTarget, b: RequestTarget) -> Bool {
    a.path.isExactly(b.path) && a.parameters.count == b.parameters.count
      && zip(a.parameters, b.parameters).allSatisfy { $0.name.isExactly($1.name) && $0.value.isExactly($1.value) }
  }

  /// Why a target has no meaning.
  public struct Failure: Error, Equatable, CustomStringConvertible {
    public let description: String
  }

  /// Splits the target of a request. The scheme and the host that requests to proxies have are left out.
  public init(_ target: String) throws(Failure) {
    var rest = target[...]
    if let authority = Self.authority(of: target) {
      rest = target[authority.endIndex...]
      if rest.first != "/" { rest = "/" + rest }
    }
    let bytes = Array(rest.utf8)
    let end = bytes.firstIndex(of: UInt8(ascii: "?")) ?? bytes.count
    path = String(decoding: bytes[..<end], as: UTF8.self)
    parameters = []
    for part in bytes[min(end + 1, bytes.count)...].split(separator: UInt8(ascii: "&")) {
      let equals = part.firstIndex(of: UInt8(ascii: "=")) ?? part.endIndex
      parameters.append(
        (try Self.decode(part[..<equals], isForm: true), try Self.decode(part[equals...].dropFirst(), isForm: true)))
    }
  }

  /// The host and port of a whole address; nil for a text that does not begin with `http://` or `https://`.
  public static func authority(of target: String) -> Substring? {
    guard target.utf8.first != UInt8(ascii: "/"),
      let scheme = ["http://", "https://"].first(where: { target.prefix($0.count).lowercased() == $0 })
    else { return nil }
    return target.dropFirst(scheme.count).prefix { $0 != "/" && $0 != "?" }
  }

  /// The text that percent-encoded UTF-8 stands for.
  ///
  /// - Parameter isForm: whether a plus sign stands for a space, as in a query.
  public static func decode(_ text: some Collection<UInt8>, isForm: Bool = false) throws(Failure) -> String {
    try decode(bytes: Array(text), isForm: isForm)
  }

  /// Other modules would call the generic form, which is slow for each byte.
  private static func decode(bytes text: [UInt8], isForm: Bool) throws(Failure) -> String {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(text.count)
    var iterator = text.makeIterator()
    while let byte = iterator.next() {
      switch byte {
      case UInt8(ascii: "%"):
        guard let high = iterator.next().flatMap(digit), let low = iterator.next().flatMap(digit) else {
          throw Failure(description: "in a URL, % must be followed by two hex digits; write %25 for a literal %")
        }
        bytes.append(high << 4 | low)
      case UInt8(ascii: "+") where isForm: bytes.append(0x20)
      default: bytes.append(byte)
      }
    }
    guard let decoded = String(validating: bytes, as: UTF8.self) else {
      throw Failure(
        description: "the percent-encoded bytes in the URL are not valid UTF-8; for example, write é as %C3%A9")
    }
    return decoded
  }

  private static func digit(_ byte: UInt8) -> UInt8? {
    Character(Unicode.Scalar(byte)).hexDigitValue.flatMap { UInt8(exactly: $0) }
  }

  /// The text as a part of a target: everything but letters, digits and `-._~` is percent-encoded.
  ///
  /// - Parameter others: further characters that stay as they are.
  public static func encode(_ text: String, keeping others: String = "") -> String {
    let kept = Set("-._~".utf8).union(others.utf8)
    var encoded: [UInt8] = []
    for byte in text.utf8 {
      switch byte {
      case 0x30...0x39, 0x41...0x5a, 0x61...0x7a: encoded.append(byte)
      case _ where kept.contains(byte): encoded.append(byte)
      default:
        let digits = Array("0123456789ABCDEF".utf8)
        encoded += [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
      }
    }
    return String(decoding: encoded, as: UTF8.self)
  }
}

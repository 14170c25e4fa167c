import HTTP

/// Scheme, host and port of a page, in one spelling (RFC 6454).
package struct Origin: Equatable, Sendable {
  let isSecure: Bool
  /// In lower case, without a dot at its end.
  let host: String
  let port: UInt16

  /// Reads `SCHEME://HOST[:PORT]`.
  init?(_ text: String) {
    guard let authority = RequestTarget.authority(of: text), authority.endIndex == text.endIndex else { return nil }
    self.init(authority: String(authority), isSecure: text.lowercased().hasPrefix("https:"))
  }

  /// The same, as people copy it from a browser.
  package init?(typed text: String) {
    guard let origin = Origin(text.hasSuffix("/") ? String(text.dropLast()) : text), !origin.host.isEmpty,
      !origin.host.contains("*")
    else { return nil }
    self = origin
  }

  /// Reads the value of `Host`.
  init?(authority: String, isSecure: Bool = false) {
    var name = authority.lowercased()[...]
    var port: UInt16 = isSecure ? 443 : 80
    if name.last != "]", let colon = name.lastIndex(of: ":") {
      let digits = name[colon...].dropFirst()
      guard let number = digits.isEmpty ? port : UInt16(digits) else { return nil }
      (name, port) = (name[..<colon], number)
    }
    self.isSecure = isSecure
    host = String(name.last == "." ? name.dropLast() : name)
    self.port = port
  }

  /// Whether the host always means the machine that the request comes from.
  var isLocal: Bool { host == "localhost" || host == "[::1]" || isNumeric && host.hasPrefix("127.") }

  /// Whether the host is an IP address, which nobody can make lead elsewhere.
  var isNumeric: Bool {
    let parts = host.split(separator: ".", omittingEmptySubsequences: false)
    return host.hasPrefix("[") || parts.count == 4 && parts.allSatisfy { UInt8($0) != nil }
  }
}

/// An address for HTTP, in a form that every program reads in the same way.
///
/// The path and the query stay as they were sent, since an upstream may have signed them. `URLComponents` would
/// escape a query such as `a[]=%2F` once more, or refuse it.
package struct WebAddress: Sendable, Hashable, CustomStringConvertible {
  package let isSecure: Bool
  /// In lower case; an address of IPv6 has its brackets.
  package let host: String
  package let port: UInt16
  /// The path and the query. It is empty, or begins with a slash.
  package private(set) var target: String

  package init?(_ text: String) {
    let parts = text.prefix { $0 != "#" }.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
    guard parts.count > 2, ["http:", "https:"].contains(parts[0].lowercased()), parts[1].isEmpty,
      text.utf8.count <= 16 << 10, text.utf8.allSatisfy({ 33..<127 ~= $0 && !#"\""#.utf8.contains($0) })
    else { return nil }
    let authority = parts[2].lowercased()
    let isBracketed = authority.hasPrefix("[")
    let name = authority.dropFirst(isBracketed ? 1 : 0).prefix {
      isBracketed ? $0.isHexDigit || ":.".contains($0) : $0.isLetter || $0.isNumber || "-_.".contains($0)
    }
    (isSecure, host) = (parts[0].count == 6, isBracketed ? "[\(name)]" : String(name))
    let rest = authority.dropFirst(host.count)
    guard !name.isEmpty, authority.hasPrefix(host),
      rest.isEmpty || rest.first == ":" && rest.dropFirst().allSatisfy(\.isNumber),
      let port = rest.isEmpty ? isSecure ? 443 : 80 : UInt16(rest.dropFirst()), port > 0
    else { return nil }
    (self.port, target) = (port, parts.count > 3 ? "/" + parts[3] : "")
  }

  /// The address of a hub, as people type it.
  package init?(ofHub text: String) {
    guard !text.contains("?"), !text.contains("#") else { return nil }
    self.init(text)
    while target.hasSuffix("/") { target.removeLast() }
  }

  package var origin: String {
    "\(isSecure ? "https" : "http")://\(host)" + (port == (isSecure ? 443 : 80) ? "" : ":\(port)")
  }
  package var description: String { origin + target }

  /// Where a reference in its answer leads; nil for another scheme, and for what is no address.
  package func following(_ reference: String) -> WebAddress? {
    if reference.hasPrefix("//") { return WebAddress((isSecure ? "https:" : "http:") + reference) }
    if reference.hasPrefix("/") { return WebAddress(origin + reference) }
    if reference.prefix(while: { !"/?".contains($0) }).contains(":") { return WebAddress(reference) }
    let path = target.prefix { $0 != "?" }
    let start = reference.hasPrefix("?") ? path : path.prefix(upTo: path.lastIndex(of: "/") ?? path.startIndex) + "/"
    return WebAddress(origin + start + reference)
  }
}

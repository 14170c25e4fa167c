import HTTP

/// The address under which a proxy shows the server: `https://models.example.org/registry/`.
///
/// Only the operator can tell it. Fields such as `X-Forwarded-Host` are ignored, since any client can send them.
public struct PublicAddress: Sendable {
  let origin: Origin
  /// The path without a slash at its end; empty for the root.
  let path: String
  /// As the operator gave it, without a slash at its end.
  let text: String

  /// Why a text is no such address.
  public struct Failure: Error, CustomStringConvertible {
    public let description: String
  }

  public init(_ text: String) throws(Failure) {
    guard let authority = RequestTarget.authority(of: text) else {
      throw Failure(description: "the address must begin with https:// or http://")
    }
    guard let origin = Origin(String(text[..<authority.endIndex])), !origin.host.isEmpty,
      Self.consists(origin.host, of: "-._:[]"), !origin.host.contains(":") || origin.host.hasPrefix("[")
    else { throw Failure(description: "the host must be an ASCII name or an IP address, with an optional port") }
    var path = text[authority.endIndex...]
    while path.last == "/" { path.removeLast() }
    let segments = path.split(separator: "/", omittingEmptySubsequences: false).dropFirst()
    // Clients and proxies spell other characters in several ways.
    guard Self.consists(String(path), of: "-._~/"), !segments.contains(where: { ["", ".", ".."].contains($0) }) else {
      throw Failure(
        description: "the path may contain only letters, digits and -._~ between single slashes, and no query")
    }
    // Without this, `inner` could not tell whether the proxy has removed the path. Other paths have a second spelling.
    let own =
      ["entries", "drives", "calls"]
      + (segments.count > 1 ? [] : ["changes", "status", "peers", "health", "ready", "metrics", "graph"])
    if let first = segments.first, own.contains(String(first)) {
      throw Failure(description: "the path \(path) conflicts with one of the server's own routes; choose another path")
    }
    self.origin = origin
    self.path = String(path)
    self.text = String(text[..<authority.endIndex] + path)
  }

  private static func consists(_ text: String, of others: String) -> Bool {
    RequestTarget.encode(text, keeping: others).utf8.count == text.utf8.count
  }

  /// The server's own path for that of a request. Some proxies remove the public path, and others pass it on.
  func inner(_ requested: String) -> String {
    if requested == path { return "/" }
    guard requested.utf8.starts(with: (path + "/").utf8) else { return requested }
    return String(decoding: requested.utf8.dropFirst(path.utf8.count), as: UTF8.self)
  }
}

import CSodium
import HTTP
import RegistryNode

/// Decides what a request may do. Writing always needs a token, and reading does unless the server is open.
///
/// A token comes as `Authorization: Bearer TOKEN`, or as the password of `Basic`. Other credentials are meant for a proxy
/// that has passed them on, and count as none.
///
/// Browsers let any page send requests to any address, so a page could use the server through the browser of a user who
/// can reach it:
///
/// * by a request from its own origin: browsers name that in `Origin` and `Sec-Fetch-Site`;
/// * by letting its own name lead to this machine (DNS rebinding): without a token, `Host` must therefore be a name that
///   always means this machine. A server with a public address also takes the name in that, and IP addresses.
public struct Access: Sendable {
  private let tokens: [AccessToken]
  private let isOpen: Bool
  private let checksHost: Bool
  let address: PublicAddress?

  /// - Parameters:
  ///   - isOpen: whether reading needs no token.
  ///   - checksHost: whether that depends on the name under which the server is asked.
  public init(tokens: [AccessToken], isOpen: Bool, checksHost: Bool = true, address: PublicAddress? = nil) {
    self.tokens = tokens
    self.isOpen = isOpen
    self.checksHost = checksHost
    self.address = address
  }

  /// The right of a request, which includes the one that it needs.
  func right(of request: HTTPRequest, needing need: RegistryRights.Need) throws(Refusal) -> RegistryRights.Need {
    let host = request.fields["Host"]
    try checkOrigin(request, host: host)
    let name = need == .admin ? "admin" : "write"
    if let right = try tokenRight(request) {
      guard right.includes(need) else {
        throw Refusal(.forbidden, "NOT_AUTHORIZED", "this token has not the right \(name)")
      }
      return right
    }
    guard isOpen else { throw unauthorized("this needs a token: Authorization: Bearer TOKEN") }
    if checksHost, let host { try check(host) }
    guard need == .read else {
      throw unauthorized("this needs a token with the right \(name): Authorization: Bearer TOKEN")
    }
    return .read
  }

  /// The right of the request's token; nil when it has none.
  private func tokenRight(_ request: HTTPRequest) throws(Refusal) -> RegistryRights.Need? {
    var found: RegistryRights.Need?
    for value in request.fields.values("Authorization") {
      let words = value.split(separator: " ").map(String.init)
      switch words.first?.lowercased() ?? "" {
      case "bearer" where words.count == 2:
        guard let right = right(ofToken: words[1]) else { throw unauthorized("the server does not know this token") }
        return right
      case "basic" where words.count == 2: found = found ?? Self.password(words[1]).flatMap { right(ofToken: $0) }
      case let scheme where scheme == "bearer" || words.count == 1:
        throw unauthorized("the field is Authorization: Bearer TOKEN")
      default: break
      }
    }
    return found
  }

  private func right(ofToken text: String) -> RegistryRights.Need? {
    var right: RegistryRights.Need?
    // Looks at all tokens, so that the time does not tell which one matched.
    for token in tokens where token.matches(text) {
      right = right.map { $0.includes(token.right) ? $0 : token.right } ?? token.right
    }
    return right
  }

  /// The password in the credentials of `Basic`: `USER:PASSWORD` in base 64.
  private static func password(_ credentials: String) -> String? {
    let size = credentials.utf8.count
    var bytes = [UInt8](repeating: 0, count: size)
    var count = 0
    guard sodium_base642bin(&bytes, size, credentials, size, nil, &count, nil, sodium_base64_VARIANT_ORIGINAL) == 0,
      let colon = bytes[..<count].firstIndex(of: UInt8(ascii: ":"))
    else { return nil }
    return String(decoding: bytes[(colon + 1)..<count], as: UTF8.self)
  }

  private func unauthorized(_ text: String) -> Refusal {
    Refusal(.unauthorized, "NOT_AUTHORIZED", text, ["WWW-Authenticate": "Bearer realm=\"registry\""])
  }

  private func check(_ host: String) throws(Refusal) {
    if let place = Origin(authority: host) {
      if place.isLocal || address != nil && place.isNumeric || place.host == address?.origin.host { return }
    }
    let names = address.map { "\($0.origin.host), localhost and IP addresses" } ?? "localhost, 127.0.0.1 and [::1]"
    throw Refusal(
      .forbidden, "FOREIGN_HOST",
      "without a token, this server answers only to \(names), not to \(host)\(Self.remedy)")
  }

  private static let remedy = "; rpc-serve --http-url names the address of a proxy"

  private func checkOrigin(_ request: HTTPRequest, host: String?) throws(Refusal) {
    let text = "pages of other origins may not use this server"
    for value in request.fields.values("Origin") {
      guard let origin = Origin(value),
        origin == address?.origin || origin == host.flatMap({ Origin(authority: $0, isSecure: origin.isSecure) })
      else { throw Refusal(.forbidden, "FOREIGN_ORIGIN", text + Self.remedy) }
    }
    guard let site = request.fields["Sec-Fetch-Site"], site != "same-origin", site != "none" else { return }
    // The user follows a link. The page with the link sees nothing of the answer.
    let isVisit = request.fields["Sec-Fetch-Mode"] == "navigate" && request.fields["Sec-Fetch-Dest"] == "document"
    guard isVisit, request.method == "GET" else { throw Refusal(.forbidden, "FOREIGN_ORIGIN", text) }
  }
}

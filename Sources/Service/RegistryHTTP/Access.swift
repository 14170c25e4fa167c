import HTTP
import RegistryNode

/// Decides what a request may do.
///
/// | | reading | writing |
/// |---|---|---|
/// | on this machine | open | needs a token |
/// | on any other address | needs a token | needs a token |
///
/// Browsers let any page send requests to any address, so a page could use the server through the browser of a user who
/// can reach it:
///
/// * by a request from its own origin: browsers name that in `Origin` and `Sec-Fetch-Site`;
/// * by letting its own name lead to this machine (DNS rebinding): without a token, `Host` must therefore be a name that
///   always means this machine.
public struct Access: Sendable {
  private let tokens: [AccessToken]
  private let isOpen: Bool
  private let checksHost: Bool

  /// - Parameters:
  ///   - isOpen: whether reading needs no token, since only this machine can reach the server.
  ///   - checksHost: whether browsers can reach the server.
  public init(tokens: [AccessToken], isOpen: Bool, checksHost: Bool = true) {
    self.tokens = tokens
    self.isOpen = isOpen
    self.checksHost = checksHost
  }

  /// The right of a request.
  func right(of request: HTTPRequest) throws(Refusal) -> RegistryRights.Need {
    let hosts = request.fields.values("Host")
    guard hosts.count < 2 else { throw .badRequest("a request has one Host") }
    try checkOrigin(request, host: hosts.first)
    if let authorization = request.fields["Authorization"] { return try right(authorization) }
    guard isOpen else { throw unauthorized("this needs a token: Authorization: Bearer TOKEN") }
    if checksHost, let host = hosts.first, !Self.isLocal(host) {
      throw Refusal(
        .forbidden, "FOREIGN_HOST",
        "without a token, this server answers only to localhost, 127.0.0.1 and [::1], not to \(host)")
    }
    return .read
  }

  private func right(_ authorization: String) throws(Refusal) -> RegistryRights.Need {
    let words = authorization.split(separator: " ")
    guard words.count == 2, words[0].lowercased() == "bearer" else {
      throw unauthorized("the field is Authorization: Bearer TOKEN")
    }
    var right: RegistryRights.Need?
    // Looks at all tokens, so that the time does not tell which one matched.
    for token in tokens where token.matches(String(words[1])) {
      right = right.map { $0.includes(token.right) ? $0 : token.right } ?? token.right
    }
    guard let right else { throw unauthorized("the server does not know this token") }
    return right
  }

  func unauthorized(_ text: String) -> Refusal {
    Refusal(.unauthorized, "NOT_AUTHORIZED", text, ["WWW-Authenticate": "Bearer realm=\"registry\""])
  }

  private func checkOrigin(_ request: HTTPRequest, host: String?) throws(Refusal) {
    let foreign = Refusal(.forbidden, "FOREIGN_ORIGIN", "pages of other origins may not use this server")
    for origin in request.fields.values("Origin") {
      let place = origin.split(separator: "/", omittingEmptySubsequences: false)
      guard place.count == 3, place[2].lowercased() == host?.lowercased() else { throw foreign }
    }
    guard let site = request.fields["Sec-Fetch-Site"], site != "same-origin", site != "none" else { return }
    // The user follows a link. The page with the link sees nothing of the answer.
    let isVisit = request.fields["Sec-Fetch-Mode"] == "navigate" && request.fields["Sec-Fetch-Dest"] == "document"
    guard isVisit, request.method == "GET" else { throw foreign }
  }

  /// Whether a value of `Host` always means the machine that the request comes from.
  static func isLocal(_ host: String) -> Bool {
    var name = host.lowercased()[...]
    if let colon = name.lastIndex(of: ":"), name[colon...].dropFirst().allSatisfy(\.isNumber) { name = name[..<colon] }
    if ["localhost", "localhost.", "[::1]"].contains(String(name)) { return true }
    let parts = name.split(separator: ".", omittingEmptySubsequences: false)
    return parts.count == 4 && parts[0] == "127" && parts.allSatisfy { UInt8($0) != nil }
  }
}

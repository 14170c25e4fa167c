import CompactEncoding
package import HTTP
import JSON
import RegistryCalls
package import RegistryNode
import Synchronization

/// Decides what a request may do. Writing always needs a token, and reading does unless the server is open.
///
/// A token comes as `Authorization: Bearer TOKEN`, or as the password of `Basic`. Other credentials are meant for a proxy
/// that has passed them on, and count as none.
///
/// A limited token is refused unless the code of a route asks for it, so a new route is closed to such tokens.
///
/// Browsers let any page send requests to any address, so a page could use the server through the browser of a user who
/// can reach it:
///
/// * by a request from its own origin: browsers name that in `Origin` and `Sec-Fetch-Site`;
/// * by letting its own name lead to this machine (DNS rebinding): without a token, `Host` must therefore be a name that
///   always means this machine. A server with a public address also takes the name in that, and IP addresses. Over HTTPS,
///   the browser itself refuses a server whose certificate lacks the page's name.
public struct Access: Sendable {
  package typealias Caller = PermissionTable.Bearer

  package struct Denial: Error {
    /// With other words, clients of a hub would report that the model is missing.
    package static let unknownToken = "Invalid credentials in Authorization header"

    package let status: HTTPStatus
    package let text: String
  }

  /// The system may choose a port after the copies of an ``Access`` are made.
  private final class Port: Sendable { let number = Atomic<UInt16>(0) }

  /// Give the present tokens, and whether reading needs one, whatever the server's options say.
  package var permits: @Sendable () -> PermissionTable = { PermissionTable() }
  package var isPrivate: @Sendable () -> Bool = { false }
  /// Whether the database's own setting opens a server that its options have not opened.
  package var isChosenPublic: @Sendable () -> Bool = { false }
  /// The pages that may read models.
  package var allowedOrigins: [Origin] = []
  /// The pages that may use the database with a token; see ``ApplicationPages``.
  package var applicationOrigins: [Origin] = []
  private let isOpenIfPublic: Bool
  private let checksHost: Bool
  let address: PublicAddress?
  private let plainPort = Port()
  private let encryptedPort = Port()

  /// - Parameters:
  ///   - isOpen: whether reading a public registry needs no token.
  ///   - checksHost: whether that depends on the name under which the server is asked.
  public init(isOpen: Bool, checksHost: Bool = true, address: PublicAddress? = nil) {
    (isOpenIfPublic, self.checksHost, self.address) = (isOpen, checksHost, address)
  }

  /// Whether reading needs no token.
  package var isOpen: Bool { (isOpenIfPublic || isChosenPublic()) && !isPrivate() }

  package func listens(at number: UInt16, isEncrypted: Bool = false) {
    (isEncrypted ? encryptedPort : plainPort).number.store(number, ordering: .relaxed)
  }

  /// The right of a request, which includes the one that it needs.
  func right(of request: HTTPRequest, needing need: RegistryRights.Need) throws(Refusal) -> RegistryRights.Need {
    try checkPage(of: request)
    return try admit(caller(of: request), of: request, needing: need)?.grant.right ?? .read
  }

  /// For the clients of a hub. They send their user's token for another server unasked, so that one counts as none.
  ///
  /// - Parameter isForHub: admits limited tokens, and the pages of ``allowedOrigins`` in place of those of applications.
  ///   True only for code that asks `Grant.maySee` before it shows anything of a model.
  package func caller(
    of request: HTTPRequest, needing need: RegistryRights.Need, isForHub: Bool = false
  ) throws(Denial) -> Caller? {
    var isUnknown = false
    do throws(Refusal) {
      if !isForHub {
        try checkPage(of: request)
      } else if need != .read || allowedOrigin(of: request) == nil {
        try checkOrigin(request)
      }
      var caller: Caller?
      do { caller = try self.caller(of: request) } catch { isUnknown = true }
      return try admit(caller, of: request, needing: need, admitsLimited: isForHub)
    } catch {
      throw Denial(
        status: error.status, text: isUnknown && error.status == .unauthorized ? Denial.unknownToken : error.text)
    }
  }

  /// The origin of a request, if it is one of ``allowedOrigins``.
  package func allowedOrigin(of request: HTTPRequest) -> String? {
    request.fields["Origin"].flatMap { Origin($0).map(allowedOrigins.contains) == true ? $0 : nil }
  }

  /// The origin of a request from the page of an application. The server's own pages keep their rights, even if they are named.
  func applicationOrigin(of request: HTTPRequest) -> String? {
    guard !applicationOrigins.isEmpty, let text = request.fields["Origin"], let origin = Origin(text),
      applicationOrigins.contains(origin), (try? checkOrigin(request)) == nil
    else { return nil }
    return text
  }

  /// The line of the audit log for a request that is refused before the node hears of it; nil for one that only reads.
  ///
  /// - Parameter names: those that its body has, if that was read.
  package func auditLine(refusing request: HTTPRequest, with status: HTTPStatus, names: [String] = []) -> AuditLine? {
    guard status.rawValue >= 400, ["PUT", "PATCH", "POST", "DELETE"].contains(request.method) else { return nil }
    // A query may hold a pass.
    let path = ownPath(String(request.target.prefix { $0 != "?" }.prefix(1_200)))
    return AuditLine(
      (try? caller(of: request))?.grant, key: nil, request.method,
      names: ([(try? RequestTarget.decode(path.utf8[...])) ?? path] + names).map { .string(String($0.prefix(1_200))) },
      result: [.unauthorized, .forbidden].contains(status)
        ? FailureCode.notAuthorized.rawValue : "HTTP_\(status.rawValue)")
  }

  /// The server's own path for that of a request.
  package func ownPath(_ path: String) -> String { address?.inner(path) ?? path }

  /// The address under which a client knows the server. Clients send their tokens there, so with a public address that
  /// has TLS, only a request that has clearly not come through the proxy gets one without.
  package func base(of request: HTTPRequest) -> String {
    let host = request.fields["Host"]
    if request.isEncrypted { return encryptedBase(of: request) }
    let hasTLS = request.fields["X-Forwarded-Proto"]?.lowercased().hasPrefix("https") == true
    let asked = (hasTLS ? "https://" : "http://") + (host ?? "localhost")
    guard let address else { return asked }
    let place = host.flatMap { Origin(authority: $0) }
    if host == nil || place?.host == address.origin.host { return address.text }
    guard address.origin.isSecure else { return asked }
    guard let place else { return address.text }
    // A proxy that does not pass on `Host` names the node's own port. A tunnel ends at any port of the client's machine.
    let isOwn = place.port == plainPort.number.load(ordering: .relaxed)
    if hasTLS { return isOwn ? address.text : asked + address.path }
    let isTunnel = place.isLocal && ![80, 443, address.origin.port].contains(place.port)
    // No client of a hub speaks HTTP/1.0, but a bare `proxy_pass` of nginx before 1.29.7 does.
    let isProxied = Self.namesProxy(request) || ownPath(request.target) != request.target || request.isOld
    return !isProxied && (isOwn && place.port != 80 || isTunnel) ? asked : address.text
  }

  /// A client over HTTPS has checked the certificate for the name that it has used, and may not know another name.
  private func encryptedBase(of request: HTTPRequest) -> String {
    let publicAddress = address.flatMap { $0.origin.isSecure ? $0.text : nil }
    guard let host = request.fields["Host"], !host.isEmpty else { return publicAddress ?? "https://localhost" }
    // A proxy that encrypts again, and does not pass on `Host`, names the node's own port.
    let isOwn = Origin(authority: host, isSecure: true)?.port == encryptedPort.number.load(ordering: .relaxed)
    if let publicAddress, isOwn, Self.namesProxy(request) { return publicAddress }
    return "https://" + host + (address?.path ?? "")
  }

  private static func namesProxy(_ request: HTTPRequest) -> Bool {
    ["Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP"]
      .contains { request.fields[$0] != nil }
  }

  /// Why the token of a request does not work, if it has expired or is suspended.
  package func lapse(of request: HTTPRequest) -> String? {
    request.fields.values("Authorization").lazy.compactMap { value -> String? in
      let words = value.split(separator: " ").map(String.init)
      guard words.count == 2, let token = words[0].lowercased() == "basic" ? Self.password(words[1]) : words[1] else {
        return nil
      }
      return permits().lapse(ofToken: token)
    }.first
  }

  private func admit(
    _ caller: Caller?, of request: HTTPRequest, needing need: RegistryRights.Need, admitsLimited: Bool = false
  ) throws(Refusal) -> Caller? {
    let name = need == .admin ? "admin" : "write"
    if let caller {
      guard admitsLimited || !caller.grant.isLimited else {
        throw Refusal(
          .forbidden, "NOT_AUTHORIZED",
          "this token is limited to some models, so it works only for the "
            + "hub API (as used by hf), not for this path")
      }
      guard caller.grant.right.includes(need) else {
        throw Refusal(.forbidden, "NOT_AUTHORIZED", "this token lacks the permission \(name)")
      }
      return caller
    }
    guard isOpen else { throw unauthorized(lapse(of: request) ?? Self.needsToken) }
    if checksHost, !request.isEncrypted, let host = request.fields["Host"] { try check(host) }
    guard need == .read else {
      throw unauthorized(
        lapse(of: request)
          ?? "this request requires a token with the permission \(name); send the header Authorization: Bearer TOKEN")
    }
    return nil
  }

  /// Nil when the request has no token.
  private func caller(of request: HTTPRequest) throws(Refusal) -> Caller? {
    var found: Caller?
    for value in request.fields.values("Authorization") {
      let words = value.split(separator: " ").map(String.init)
      switch words.first?.lowercased() ?? "" {
      case "bearer" where words.count == 2:
        guard let caller = bearer(of: words[1]) else {
          throw unauthorized(lapse(of: request) ?? "the server does not know this token")
        }
        return caller
      case "basic" where words.count == 2: found = found ?? Self.password(words[1]).flatMap { bearer(of: $0) }
      case let scheme where scheme == "bearer" || words.count == 1:
        throw unauthorized("malformed Authorization header: expected Authorization: Bearer TOKEN")
      default: break
      }
    }
    return found
  }

  private func bearer(of text: String) -> Caller? { permits().bearer(of: text) }

  /// The password in the credentials of `Basic`: `USER:PASSWORD` in base 64.
  private static func password(_ credentials: String) -> String? {
    guard let bytes = Base64.decode(credentials), let colon = bytes.firstIndex(of: UInt8(ascii: ":")) else {
      return nil
    }
    return String(decoding: bytes[(colon + 1)...], as: UTF8.self)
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
      "without a token, this server accepts only requests for the hosts \(names), not for \(host)\(Self.remedy)")
  }

  private static let remedy = "; set the public address of a proxy with rpc-serve --http-url"

  private static let needsToken = "this request requires a token; send the header Authorization: Bearer TOKEN"

  /// Refuses the pages of other origins, except those of an application that send a token themselves. A browser may add
  /// the credentials of `Basic` to the request of any page, as it does with cookies.
  private func checkPage(of request: HTTPRequest) throws(Refusal) {
    guard applicationOrigin(of: request) != nil else { return try checkOrigin(request) }
    guard request.fields["Authorization"]?.lowercased().hasPrefix("bearer ") == true,
      try caller(of: request) != nil
    else { throw unauthorized(Self.needsToken) }
  }

  private func checkOrigin(_ request: HTTPRequest) throws(Refusal) {
    let (host, text) = (request.fields["Host"], "web pages from other origins may not use this server")
    for value in request.fields.values("Origin") {
      guard let origin = Origin(value), origin.isSecure || !request.isEncrypted,
        origin == address?.origin || origin == host.flatMap({ Origin(authority: $0, isSecure: origin.isSecure) })
      else {
        throw Refusal(
          .forbidden, "FOREIGN_ORIGIN",
          text + Self.remedy + ", or allow a web application's origin with --http-app-origin")
      }
    }
    guard let site = request.fields["Sec-Fetch-Site"], site != "same-origin", site != "none" else { return }
    // The user follows a link. The page with the link sees nothing of the answer.
    let isVisit = request.fields["Sec-Fetch-Mode"] == "navigate" && request.fields["Sec-Fetch-Dest"] == "document"
    guard isVisit, request.method == "GET" else { throw Refusal(.forbidden, "FOREIGN_ORIGIN", text) }
  }
}

import HTTP
import HubProtocol
import JSON
import RegistryCalls
import RegistryHTTP
import RegistryNode

/// A request of a hub's client, and the way to answer it.
struct HubRequest {
  /// The size of all bodies but those of files and commits.
  private static let bodyByteCount = 1 << 20

  let transfer: HTTPTransfer
  let target: RequestTarget
  /// The address under which the client knows the server.
  let base: String
  /// Nil without a token that the server knows.
  var caller: Access.Caller?

  init(_ transfer: HTTPTransfer, _ target: RequestTarget, base: String) {
    (self.transfer, self.target, self.base) = (transfer, target, base)
  }

  var head: HTTPRequest { transfer.request }

  subscript(parameter: String) -> String? { target[parameter] }

  func isSet(_ parameter: String) -> Bool { ["true", "1"].contains(self[parameter]?.lowercased()) }

  func body() throws -> [UInt8] {
    var body: [UInt8] = []
    try transfer.read { bytes in
      guard body.count + bytes.count <= Self.bodyByteCount else {
        throw HubError.tooLarge("this body has at most 1 MiB")
      }
      body += bytes
    }
    return body
  }

  func json() throws -> JSON {
    let body = try body()
    do { return body.isEmpty ? [:] : try JSON(parsing: body) } catch {
      throw HubError.bad("the body is no JSON: \(error)")
    }
  }

  /// The address of some segments, of which each may have slashes.
  func address(_ path: String...) -> String {
    base + path.map { "/" + RequestTarget.encode($0, keeping: "/:") }.joined()
  }

  /// - Parameter next: where the next page of a list begins.
  func answer(_ json: JSON, _ fields: HTTPFields = [:], at path: String = "", next: String? = nil) {
    var response = HTTPResponse(.ok, fields, body: json.utf8())
    response.fields["Content-Type"] = fields["Content-Type"] ?? "application/json"
    if let next {
      let query = (target.parameters.filter { $0.name != "cursor" } + [("cursor", next)]).map {
        RequestTarget.encode($0.name) + "=" + RequestTarget.encode($0.value)
      }
      response.fields["Link"] = "<\(address(path))?\(query.joined(separator: "&"))>; rel=\"next\""
    }
    transfer.answer(Router.complete(response))
  }

  func answerWhoAmI() throws {
    guard let caller else { throw HubError(401, Access.Denial.unknownToken) }
    let token: JSON = [
      "displayName": .string(caller.grant.name), "role": caller.grant.right == .read ? "read" : "write",
    ]
    answer([
      "type": "user", "name": .string(owner), "fullname": .string(caller.grant.name), "orgs": [],
      "auth": ["type": "access_token", "accessToken": token],
    ])
  }

  /// The owner of a new model whose name has none.
  var owner: String {
    let team = caller?.grant.prefixes?.first.flatMap { $0.hasSuffix("/") ? String($0.dropLast()) : nil }
    let word = team ?? caller?.grant.name.split(separator: " ").first.map(String.init)
    return word.flatMap { HubName.isValid($0) && HubName.isPart($0) ? $0 : nil } ?? "models"
  }
}

extension HubError {
  /// - Parameter address: that of the model, which clients need when it exists already.
  func response(address: String? = nil) -> HTTPResponse {
    var body = JSONObject([("error", .string(text))])
    (body["code"], body["url"]) = (code.map { .string($0) }, address.map { .string($0) })
    var response = HTTPResponse(
      HTTPStatus(rawValue: status) ?? .serverError, type: "application/json", JSON.object(body).utf8())
    // The answer to `HEAD` has no body.
    let plain = text.utf8.prefix(1_000).map { 32..<127 ~= $0 ? $0 : UInt8(ascii: "?") }
    response.fields["X-Error-Message"] = String(decoding: plain, as: UTF8.self)
    response.fields["X-Error-Code"] = code
    response.fields["X-Repo-Commit"] = version?.description
    if status == 503 { response.fields["Retry-After"] = "1" }
    return Router.complete(response)
  }
}

import HTTP
import HubProtocol
import HypercoreCrypto
import JSON
import RegistryCalls
import RegistryHTTP
import RegistryNode

/// A request to the hub, with helpers to parse and answer it.
struct HubRequest {
  /// The models that the body names, for the audit log.
  final class Subjects { var names: [String] = [] }

  /// The size limit for request bodies, except those of files and commits.
  private static let bodyByteCount = 1 << 20

  let transfer: HTTPTransfer
  let target: RequestTarget
  let subjects: Subjects
  /// The address under which the client knows the server.
  let base: String
  /// Whether the registry is private.
  let isPrivate: Bool
  /// Gives the present permissions of all callers.
  let permits: @Sendable () -> PermissionTable
  /// The holder of the request's token, or the one who has asked for its presigned URL; nil if there is neither.
  var caller: Access.Caller?
  /// Puts a response into the ``ResponseCache``; nil if the request is not of a kind that is cached.
  var cache: ((CachedResponse) -> Void)?

  init(_ transfer: HTTPTransfer, _ target: RequestTarget, _ subjects: Subjects, _ access: Access) {
    (self.transfer, self.target, self.subjects) = (transfer, target, subjects)
    base = access.base(of: transfer.request)
    isPrivate = access.isPrivate()
    permits = access.permits
  }

  var head: HTTPRequest { transfer.request }

  subscript(parameter: String) -> String? { target[parameter] }

  func isSet(_ parameter: String) -> Bool { !Self.isOff(self[parameter] ?? "") }

  static func isOff(_ text: String) -> Bool { ["", "false", "0"].contains(text.lowercased()) }

  func limit(_ most: Int) throws -> Int {
    guard let text = self["limit"] else { return most }
    guard let limit = Int(text), limit > 0 else {
      throw HubError.bad("the parameter \"limit\" must be a positive integer")
    }
    return min(limit, most)
  }

  func all(_ names: String...) -> [String] {
    target.parameters.filter { names.contains($0.name) && !$0.value.isEmpty }.map(\.value)
  }

  func body() throws -> [UInt8] {
    var body: [UInt8] = []
    try transfer.read { bytes in
      guard body.count + bytes.count <= Self.bodyByteCount else {
        throw HubError.tooLarge("the request body exceeds the limit of 1 MiB")
      }
      body += bytes
    }
    return body
  }

  /// - Parameter known: the JSON fields that may have a value; nil allows any.
  func json(taking known: Set<String>? = nil) throws -> JSON {
    let body = try body()
    let json: JSON
    do { json = body.isEmpty ? [:] : try JSON(parsing: body) } catch {
      throw HubError.bad("the body is not JSON: \(error)")
    }
    guard let known else { return json }
    guard let object = json.object else { throw HubError.bad("the body is not a JSON object") }
    for (name, value) in object where ![.null, false, ""].contains(value) {
      guard known.contains(name) else { throw HubError.unsupported("the parameter \(name)") }
      // Check the type, since a value of the wrong type would silently be ignored.
      let (kind, fits) =
        switch name {
        case "private", "emptyBranch", "overwrite": ("true or false", value.bool != nil)
        case "files": ("a list", value.array != nil)
        case "target": ("an object", value.object != nil)
        default: ("text", value.string != nil)
        }
      guard fits else { throw HubError.bad("the parameter \(name) must be \(kind)") }
    }
    return json
  }

  /// Parses a request whose body names a model, and returns the body and the model's name.
  func model(taking members: Set<String>) throws -> (body: JSON, name: String) {
    let body = try json(taking: members.union(["type", "name", "organization"]))
    let id = body["name"]?.string ?? ""
    let whole = id.contains("/") ? id : "\(body["organization"]?.string ?? owner)/\(id)"
    subjects.names = (id.isEmpty ? [] : [whole]) + ["fromRepo", "toRepo"].compactMap { body[$0]?.string }
    return (body, try HubName.name(of: whole, type: body["type"]?.string))
  }

  func warn(_ text: String, topicLength: Int = 32) { transfer.warn(text, topicLength: topicLength) }

  func mayWrite(_ name: String) -> Bool {
    caller.map { $0.grant.right.includes(.write) && $0.grant.refusal(toWrite: name) == nil } ?? false
  }

  /// Whether the caller may read the model of this stored name. If not, the answer must be the same as if the registry
  /// had never had that name. A request without a caller is only admitted where anybody may read everything.
  func maySee(_ name: String) -> Bool { caller?.grant.maySee(name) ?? true }

  var isLimited: Bool { caller?.grant.isLimited == true }

  /// Whose uploads the request adds to, and may use.
  var sender: Uploads.Sender { caller.flatMap { isLimited ? .limited($0.keyPair.publicKey) : nil } ?? .unlimited }

  /// Throws 403 if the caller may not write the model. The node checks this too, but only after the upload.
  func checkRight(toWrite name: String) throws {
    try caller?.grant.refusal(toWrite: name).map { throw HubError(403, $0) }
  }

  /// Redirects to the same route for another model name. The URL has no host, or older clients would not follow it.
  ///
  /// - Parameter path: the path of the request, relative to the server's base URL.
  func redirect(from name: String, to newName: String, path: String) {
    var segments = path.split(separator: "/").map(String.init)
    let start = ["api": 2, "v2": 1][segments[0]] ?? (HubName.isDataSet(name) ? 1 : 0)
    let (name, newName) = (HubName.id(of: name), HubName.id(of: newName))
    segments.replaceSubrange(
      start...start + name.count { $0 == "/" }, with: [RequestTarget.encode(newName, keeping: "/")])
    let root = base.split(separator: "/").dropFirst(2).map(String.init)
    let address = "/" + (root + segments).joined(separator: "/") + head.target.drop { $0 != "?" }
    transfer.answer(Router.complete(HTTPResponse(.found, ["Location": address])))
  }

  /// The absolute URL for these path segments, which may contain slashes.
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
    var token = JSONObject([
      ("displayName", .string(caller.grant.name)), ("role", caller.grant.right == .read ? "read" : "write"),
    ])
    token["readPrefixes"] = caller.grant.readPrefixes.map { .array(Set($0).sorted().map { .string($0) }) }
    answer([
      "type": "user", "name": .string(owner), "fullname": .string(caller.grant.name), "orgs": [],
      "auth": ["type": "access_token", "accessToken": .object(token)],
    ])
  }

  /// The default owner for a new model whose name has no `owner/` part.
  var owner: String { ownerOfToken ?? "models" }
  var ownerOfToken: String? { caller?.grant.owner }
}

extension HTTPTransfer {
  /// Sets a warning header, which newer Python clients print.
  ///
  /// - Parameter topicLength: how much of the text is its topic. A client prints only the first warning of each topic.
  func warn(_ text: String, topicLength: Int) {
    fields["X-HF-Warning"] = "\(text.prefix(topicLength).prefix { $0 != ";" }); \(text)".headerValue
  }
}

extension Grant {
  var owner: String {
    let team = prefixes?.first.flatMap { $0.hasSuffix("/") ? String($0.dropLast()) : nil }
    let word = team ?? name.split(separator: " ").first.map(String.init)
    return word.flatMap { HubName.isValid($0) && HubName.isPart($0) ? $0 : nil } ?? "models"
  }
}

extension String {
  /// The string as a header value: at most 1,000 bytes, with `?` for each one that is not printable ASCII.
  fileprivate var headerValue: String {
    String(decoding: utf8.prefix(1_000).map { 32..<127 ~= $0 ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
  }
}

extension HubError {
  /// - Parameter address: the URL of the model, which clients need when it already exists.
  func response(address: String? = nil) -> HTTPResponse {
    var body = JSONObject([("error", .string(text))])
    (body["code"], body["url"]) = (code.map { .string($0) }, address.map { .string($0) })
    var response = HTTPResponse(
      HTTPStatus(rawValue: status) ?? .serverError, type: "application/json", JSON.object(body).utf8())
    // Repeat the error in headers, since a response to `HEAD` has no body.
    response.fields["X-Error-Message"] = text.headerValue
    response.fields["X-Error-Code"] = code
    response.fields["X-Repo-Commit"] = version?.description
    response.fields["Retry-After"] = (waitSeconds ?? (status == 503 ? 1 : nil))?.description
    response.fields["RateLimit"] = waitSeconds.map { "\"upstream\";r=0;t=\($0)" }
    return Router.complete(response)
  }
}

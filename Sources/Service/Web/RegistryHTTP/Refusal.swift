import HTTP
import JSON
import Registry
import RegistryNode
import SchemaJSON

/// Why a request fails. The client gets `{"error":TEXT,"code":CODE}`, as `rpc-call --json` prints it.
struct Refusal: Error {
  var status: HTTPStatus
  var code: String
  var text: String
  var fields: HTTPFields = [:]

  init(_ status: HTTPStatus, _ code: String, _ text: String, _ fields: HTTPFields = [:]) {
    self.status = status
    self.code = code
    self.text = text
    self.fields = fields
  }

  static func badRequest(_ text: String) -> Refusal { Refusal(.badRequest, "BAD_REQUEST", text) }

  /// The failure of a call, with the code that callers of the RPC get.
  init(_ failure: RegistryFailure) {
    let known = FailureCode(failure.code).flatMap { HTTPStatus(rawValue: $0.httpStatus) }
    self.init(known ?? .conflict, failure.code, "\(failure)")
    if status == .unavailable { fields["Retry-After"] = "1" }
  }

  init(explaining error: any Error) {
    switch error {
    case let refusal as Refusal: self = refusal
    case is FormError, is RequestTarget.Failure: self = .badRequest("\(error)")
    default: self.init(.serverError, "ERROR", "\(error)")
    }
  }

  /// The same for a merge patch, whose media type is not supported while a member may not know merges.
  var ofMergePatch: Refusal {
    guard FailureCode(code) == .memberInDoubt else { return self }
    return Refusal(.unsupportedMedia, code, text, ["Accept-Patch": "application/json"])
  }

  var response: HTTPResponse {
    var response = HTTPResponse.json(["error": .string(text), "code": .string(code)], status)
    for (name, value) in fields.all { response.fields[name] = value }
    return response
  }
}

extension HTTPResponse {
  /// A response with a line of JSON.
  static func json(_ value: JSON, _ status: HTTPStatus = .ok, _ fields: HTTPFields = [:]) -> HTTPResponse {
    json(value.utf8(), status, fields)
  }

  static func json(_ bytes: [UInt8], _ status: HTTPStatus = .ok, _ fields: HTTPFields = [:]) -> HTTPResponse {
    var response = HTTPResponse(status, type: "application/json", bytes + [0x0a])
    for (name, value) in fields.all { response.fields[name] = value }
    return response
  }
}

extension Result where Success == [UInt8], Failure == RegistryFailure {
  /// The reply of a call.
  func refusing() throws(Refusal) -> [UInt8] {
    switch self {
    case .success(let reply): return reply
    case .failure(let failure): throw Refusal(failure)
    }
  }
}

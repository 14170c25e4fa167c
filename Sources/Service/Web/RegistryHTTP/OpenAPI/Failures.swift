import HTTP
import JSON
import Registry

/// The answers to requests that fail. Any operation may get each of them, since the node's codes do not depend on the route.
enum Failures {
  /// The statuses that no `FailureCode` has: the server refuses such requests before the node hears of them.
  private static let ofServer: [HTTPStatus] = [
    .unauthorized, .requestTimeout, .targetTooLong, .unsupportedMedia, .fieldsTooLarge,
  ]

  private static let statuses = Set(FailureCode.allCases.compactMap { HTTPStatus(rawValue: $0.httpStatus) } + ofServer)
    .sorted { $0.rawValue < $1.rawValue }

  static let references: [(status: HTTPStatus, response: JSON)] = statuses.map {
    ($0, ["$ref": .string("#/components/responses/" + name(of: $0))])
  }

  static func responses(_ components: Components) -> JSON {
    let error = components.named("api error") {
      let code = JSONSchema.text.described(
        "Identifies the kind of failure. Later releases and external commands may use additional codes.")
      return JSONSchema.object([("error", JSONSchema.text), ("code", code)], required: ["error", "code"])
    }
    let responses = statuses.map { status -> (String, JSON) in
      var codes = FailureCode.allCases.filter { $0.httpStatus == status.rawValue }.map(\.rawValue)
      if status == .notFound { codes.append(CurrentRead.notFoundCode) }
      let text =
        meaning(of: status) + (codes.isEmpty ? "" : " Its error codes include: \(codes.joined(separator: ", ")).")
      let headers: [Header] = status == .unavailable ? [.retryAfter] : status == .gatewayTimeout ? [.link] : []
      return (name(of: status), Operation.response(text, error, headers: headers))
    }
    return .object(JSONObject(responses))
  }

  private static func name(of status: HTTPStatus) -> String { UniqueNames.camelCase("\(status)", isType: true) }

  private static func meaning(of status: HTTPStatus) -> String {
    switch status {
    case .badRequest: "The request is invalid."
    case .unauthorized: "The request needs a token, or its token is unknown or has expired."
    case .forbidden: "The token lacks the permission, or the request comes from a web page of another origin."
    case .notFound:
      "The requested record, method or database state does not exist. With the code \(CurrentRead.notFoundCode), "
        + "only this node's own state says so, and no majority has confirmed that state."
    case .requestTimeout: "The request did not arrive in time."
    case .conflict: "The request conflicts with the current state of the database."
    case .gone: "The node no longer has the state or the history that the request needs."
    case .preconditionFailed: "A precondition of the request, such as If-Match, is not met."
    case .tooLarge, .targetTooLong, .fieldsTooLarge: "A part of the request is too large."
    case .unsupportedMedia:
      "The body's format is unsupported: compressed bodies are never accepted, and "
        + "merge patches only if all members are known to support them."
    case .unavailable: "Try again later, or at another node."
    case .gatewayTimeout: "The request timed out. If it was a write, the write remains stored, so do not repeat it."
    default: "An error occurred in the node, or in a program or external command that the node ran."
    }
  }
}

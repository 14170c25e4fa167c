import NIOHTTP1

/// Why the server refuses a request without asking its service.
struct RequestFault: Error {
  let status: HTTPStatus
  let code: String
  let reason: String

  init(_ status: HTTPStatus, _ code: String, _ reason: String) {
    (self.status, self.code, self.reason) = (status, code, reason)
  }

  init(_ error: HTTPParserError, _ settings: HTTPServerSettings) {
    self =
      switch error {
      case .headerOverflow: .headTooLarge(settings)
      case .invalidURL:
        .malformed("the URL contains a character that must be percent-encoded; for example, write é as %C3%A9")
      case .invalidVersion:
        Self(
          .versionNotSupported, "BAD_REQUEST",
          "this server supports only HTTP/1.1 and HTTP/1.0, and request lines must end with CR LF")
      default: .malformed("this is not an HTTP/1.1 request: \(error)")
      }
  }

  static let busy = Self(.unavailable, "BUSY", "the server is busy with other requests; try again")

  static let unencrypted = malformed("this port serves HTTPS, so the URL must begin with https://, not with http://")

  static func malformed(_ reason: String) -> Self { Self(.badRequest, "BAD_REQUEST", reason) }

  static func headTooLarge(_ settings: HTTPServerSettings) -> Self {
    Self(
      .fieldsTooLarge, "TOO_LARGE",
      "the request's headers are too large: the limit is \(settings.fieldCount) "
        + "headers, and \(settings.fieldsByteCount) bytes including the URL")
  }

  static func bodyTooLarge(_ limit: Int) -> Self {
    Self(.tooLarge, "TOO_LARGE", "the request body is too large: the limit for this request is \(limit) bytes")
  }

  static func late(_ settings: HTTPServerSettings) -> Self {
    Self(
      .requestTimeout, "TIMEOUT", "the complete request did not arrive within \(settings.requestMilliseconds / 1_000) s"
    )
  }
}

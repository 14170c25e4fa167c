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
      case .invalidURL: .malformed("the address has a character that must be percent-encoded, as %C3%A9 for é")
      case .invalidVersion:
        Self(
          .versionNotSupported, "BAD_REQUEST", "this server speaks HTTP/1.1 and HTTP/1.0, whose lines end with CR LF")
      default: .malformed("this is not an HTTP/1.1 request: \(error)")
      }
  }

  static let busy = Self(.unavailable, "BUSY", "other requests must be answered first; try again")

  static let unencrypted = malformed("this port speaks HTTPS, so its address begins with https://, not with http://")

  static func malformed(_ reason: String) -> Self { Self(.badRequest, "BAD_REQUEST", reason) }

  static func headTooLarge(_ settings: HTTPServerSettings) -> Self {
    Self(
      .fieldsTooLarge, "TOO_LARGE",
      "a request has at most \(settings.fieldCount) fields, and with its address \(settings.fieldsByteCount) bytes")
  }

  static func bodyTooLarge(_ limit: Int) -> Self {
    Self(.tooLarge, "TOO_LARGE", "the body of this request has at most \(limit) bytes")
  }

  static func late(_ settings: HTTPServerSettings) -> Self {
    Self(.requestTimeout, "TIMEOUT", "the request did not arrive within \(settings.requestMilliseconds / 1_000) s")
  }
}

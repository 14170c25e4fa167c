/// A response with its whole body.
public struct HTTPResponse: Sendable {
  public var status: HTTPStatus
  public var fields: HTTPFields
  public var body: [UInt8]

  public init(_ status: HTTPStatus, _ fields: HTTPFields = [:], body: [UInt8] = []) {
    self.status = status
    self.fields = fields
    self.body = body
  }

  /// A response whose body has a type.
  public init(_ status: HTTPStatus, type: String, _ body: [UInt8]) {
    self.init(status, ["Content-Type": type], body: body)
  }
}

/// The status of a response.
public enum HTTPStatus: Int, Sendable {
  case ok = 200
  case created = 201
  case accepted = 202
  case nonAuthoritative = 203
  case noContent = 204
  case partial = 206
  case found = 302
  case notModified = 304
  case badRequest = 400
  case unauthorized = 401
  case forbidden = 403
  case notFound = 404
  case methodNotAllowed = 405
  case requestTimeout = 408
  case conflict = 409
  case gone = 410
  case preconditionFailed = 412
  case tooLarge = 413
  case targetTooLong = 414
  case unsupportedMedia = 415
  case rangeOutside = 416
  case misdirected = 421
  case tooManyRequests = 429
  case fieldsTooLarge = 431
  case serverError = 500
  case notImplemented = 501
  case unavailable = 503
  case gatewayTimeout = 504
  case versionNotSupported = 505
  case noRoom = 507

  /// Whether a response with this status never has a body.
  public var hasNoBody: Bool { self == .noContent || self == .notModified }
}

/// A request with its whole body.
public struct HTTPRequest: Sendable {
  /// The method, as it was sent: `GET`.
  public var method: String
  /// The target, as it was sent: `/path?query`, for proxies a whole address, or `*`.
  public var target: String
  public var fields: HTTPFields
  public var body: [UInt8]
  /// Whether it came as HTTP/1.0.
  package var isOld = false
  /// Whether this server has decrypted it. What a proxy has done does not count.
  package var isEncrypted = false

  public init(_ method: String, _ target: String, _ fields: HTTPFields = [:], body: [UInt8] = []) {
    self.method = method
    self.target = target
    self.fields = fields
    self.body = body
  }
}

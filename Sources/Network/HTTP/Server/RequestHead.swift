import NIOHTTP1

/// What the head of a request says, after the checks of RFC 9112 that the decoder leaves to the server.
struct RequestHead {
  /// The request without its body. `Host` is that of the target, if the target is a whole address (§3.2.2).
  let request: HTTPRequest
  /// The size of the body; nil when it comes in chunks.
  let bodyByteCount: Int?
  /// Whether the connection ends after the answer.
  let isLast: Bool
  /// Whether the client waits to be asked for its body (RFC 9110 §10.1.1).
  let waitsForContinue: Bool

  init(_ head: HTTPRequestHead, isEncrypted: Bool, _ settings: HTTPServerSettings) throws(RequestFault) {
    var fields = HTTPFields(head.headers.map { (name: $0.name, value: HTTPFields.trimmed($0.value[...])) })
    try Self.checkSize(head.uri, fields, settings)
    let isOld = head.version == .http1_0
    let hosts = fields.values("Host")
    guard hosts.count == 1 || hosts.isEmpty && isOld else {
      throw .malformed("a request must have exactly one Host header")
    }
    if let authority = RequestTarget.authority(of: head.uri) { fields["Host"] = String(authority) }
    // Clients of Unix sockets send paths and worse, so the form is not checked further.
    if let host = fields["Host"], host.contains(where: { $0.isWhitespace || $0 == "@" }) {
      throw .malformed("the Host header is invalid: \(host)")
    }
    func items(_ name: String) -> [String] { fields[name].map { HTTPFields.items($0.lowercased()) } ?? [] }
    let codings = items("Transfer-Encoding")
    if codings.isEmpty {
      bodyByteCount = fields["Content-Length"].map { Int($0) ?? .max } ?? 0
    } else {
      // A proxy might see the end of such a body elsewhere (§6.1, §6.3).
      guard !isOld else { throw .malformed("HTTP/1.0 does not support Transfer-Encoding; send Content-Length instead") }
      guard codings.last == "chunked" else { throw .malformed("the Transfer-Encoding header must end with chunked") }
      guard codings.count == 1 else {
        throw RequestFault(.notImplemented, "BAD_REQUEST", "this server supports only Transfer-Encoding: chunked")
      }
      bodyByteCount = nil
    }
    // The decoder reads nothing after a request that asks for another protocol.
    isLast = !head.isKeepAlive || head.method == .CONNECT || fields["Upgrade"] != nil
    waitsForContinue = !isOld && bodyByteCount != 0 && items("Expect").contains("100-continue")
    var request = HTTPRequest(head.method.rawValue, head.uri, fields)
    (request.isOld, request.isEncrypted) = (isOld, isEncrypted)
    self.request = request
  }

  private static func checkSize(
    _ target: String, _ fields: HTTPFields, _ settings: HTTPServerSettings
  ) throws(RequestFault) {
    let limit = settings.fieldsByteCount
    guard target.utf8.count <= limit else {
      throw RequestFault(.targetTooLong, "TOO_LARGE", "the URL is too long: the limit is \(limit) bytes")
    }
    let size = fields.all.reduce(target.utf8.count) { $0 + $1.name.utf8.count + $1.value.utf8.count }
    guard size <= limit else { throw .headTooLarge(settings) }
  }
}

/// The body of a request while it arrives.
struct RequestBody {
  /// The request, with as much of the body as was kept.
  private(set) var request: HTTPRequest
  /// The largest size, in bytes.
  private(set) var limit: Int
  private(set) var isKept = true
  private var byteCount = 0

  init(_ request: HTTPRequest, limit: Int) {
    self.request = request
    self.limit = limit
  }

  /// Follows ``HTTPService/bodyByteCount(for:)``. A body that is not kept is still read, so that the connection can stay.
  mutating func narrow(to wanted: Int?) {
    if let wanted { limit = min(limit, wanted) } else { isKept = false }
  }

  /// Takes the next part; false when it is past the limit.
  mutating func append(_ part: some Collection<UInt8>) -> Bool {
    byteCount += part.count
    guard byteCount <= limit else { return false }
    if isKept { request.body.append(contentsOf: part) }
    return true
  }
}

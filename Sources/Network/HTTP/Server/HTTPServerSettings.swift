/// Limits and timeouts of an HTTP server.
public struct HTTPServerSettings: Sendable {
  /// How many connections past ``connectionCount`` may be open, as to wait for a slot; more are closed at once.
  package var surplusCount = 1_024

  /// The number of connections at a time. A further one takes the place of an idle one, or else ends after its first answer.
  public var connectionCount = 256
  /// The size of the target and the header fields of a request, in bytes.
  public var fieldsByteCount = 32 << 10
  /// The number of header fields of a request.
  public var fieldCount = 100
  /// The size of the body of a request, in bytes.
  public var bodyByteCount = 4 << 20
  /// The size of the bodies of all requests that are not answered, and all answers that are not sent, in bytes.
  public var allBodiesByteCount = 128 << 20
  /// The time from the first line of a request to its end.
  public var requestMilliseconds: Int64 = 60_000
  /// The time between an answer, or the start of the connection, and the next request.
  public var idleMilliseconds: Int64 = 60_000
  /// The time in which a client must take in a part of the answer.
  public var stallMilliseconds: Int64 = 60_000
  /// How long a connection stays open for a client that still sends after its request was refused.
  public var lingerMilliseconds: Int64 = 2_000

  public init() {}
}

import NIOCore

/// Answers the requests of an HTTP server. Called on the event loop.
public protocol HTTPService: AnyObject, Sendable {
  /// How large a body the service takes with a request of which only the head has arrived, in bytes.
  ///
  /// - Returns: nil when the answer does not depend on the body, as for a client without the right. The server then keeps
  ///   nothing of the body, and passes the request on without it.
  func bodyByteCount(for head: HTTPRequest) -> Int?

  /// Answers a request through the exchange, at once or later.
  func respond(to exchange: HTTPExchange)

  /// The response to a request that the server does not accept.
  func refusal(_ status: HTTPStatus, code: String, _ reason: String) -> HTTPResponse
}

extension HTTPService {
  /// Every body that ``HTTPServerSettings/bodyByteCount`` allows.
  public func bodyByteCount(for head: HTTPRequest) -> Int? { .max }
}

/// A request that waits for its answer. Belongs to the event loop. Answer it once, with one of the functions.
public final class HTTPExchange {
  public let request: HTTPRequest
  private let connection: HTTPConnection

  init(_ request: HTTPRequest, _ connection: HTTPConnection) {
    self.request = request
    self.connection = connection
  }

  /// Whether the client is still there.
  public var isOpen: Bool { connection.isOpen }

  /// The opposite of ``isOpen``, for other threads.
  package var hasEnded: @Sendable () -> Bool { { [channel = connection.channel] in channel?.isActive != true } }

  /// Whether the client has gone, for work that takes long or has waited. Unlike ``isOpen``, this asks the system and
  /// may ask the client. Ends the connection if so.
  package func checkAbandoned() -> Bool {
    guard connection.probe.look() == .gone else { return false }
    connection.close()
    return true
  }

  /// Sends the whole answer.
  public func answer(_ response: HTTPResponse) { connection.answer(response) }

  /// Sends the head of the answer, and keeps the connection for a body that grows.
  public func stream(_ response: HTTPResponse) -> HTTPStream { connection.stream(response) }
}

/// A body that grows until one side ends it. Belongs to the event loop.
public final class HTTPStream {
  private weak var connection: HTTPConnection?
  /// Called when the client can take in more, after ``isWritable`` was false.
  public var onWritable: (() -> Void)?
  /// Called once, when the client or the server has ended the stream.
  public var onEnd: (() -> Void)?

  init(_ connection: HTTPConnection) { self.connection = connection }

  /// Whether the client has taken in what was written before. While it has not, write nothing.
  public var isWritable: Bool { connection?.isWritable ?? false }

  public func write(_ bytes: [UInt8]) { connection?.write(bytes) }

  /// Ends the body and the connection.
  public func end() { connection?.endStream() }

  func ended() {
    connection = nil
    onWritable = nil
    onEnd?()
    onEnd = nil
  }
}

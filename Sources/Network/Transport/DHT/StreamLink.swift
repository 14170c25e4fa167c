internal import NIOCore
internal import UDX

/// Carries a connection over a stream of datagrams.
final class StreamLink: ConnectionLink {
  /// How many bytes may wait to be sent before the writer has to wait: what a socket would keep for it.
  static let bufferByteCount = UDXSettings().lowWatermarkByteCount
  /// How long the peer may take to answer the end of a closed connection.
  static let farewellMilliseconds: UInt64 = 2_000

  let stream: UDXStream
  /// Called when the connection was closed. The peer may not know yet.
  var onClose: (() -> Void)?
  private let onOutput: () -> Void
  private let eventLoop: any EventLoop
  /// Nil after the connection was closed. What the stream tells from here on is for the connection.
  var connection: Connection?
  private var isReading = true
  /// Writes that were not taken yet.
  private var waiting: [(Result<Void, any Error>) -> Void] = []

  /// - Parameter onOutput: called when the stream has something to send.
  init(_ stream: UDXStream, on eventLoop: any EventLoop, onOutput: @escaping () -> Void) {
    self.stream = stream
    self.eventLoop = eventLoop
    self.onOutput = onOutput
  }

  // MARK: From the connection

  func write(_ bytes: ByteBuffer, taken: @escaping (Result<Void, any Error>) -> Void) {
    bytes.withUnsafeReadableBytes { stream.write($0) }
    onOutput()
    if waiting.isEmpty, stream.unsentByteCount <= Self.bufferByteCount {
      taken(.success(()))
    } else {
      waiting.append(taken)
    }
  }

  func setReading(_ isReading: Bool) {
    self.isReading = isReading
    // The connection may be in the middle of a read.
    if isReading, stream.unreadByteCount > 0 { eventLoop.assumeIsolated().execute { [self] in deliver() } }
  }

  func end() {
    stream.end()
    onOutput()
  }

  func close() {
    connection = nil
    // The peer gets what a socket would still send, but not all that waited for it.
    if stream.path == nil || stream.unsentByteCount > Self.bufferByteCount { stream.destroy() } else { stream.end() }
    onOutput()
    finishWrites(.failure(TransportError.closed))
    onClose?()
  }

  var isUnanswered: Bool { stream.unacknowledgedByteCount > 0 }

  func closeConnection() { connection?.close() }

  /// Forgets a closed connection whose peer does not answer its end.
  func giveUp() {
    guard connection == nil, !stream.isClosed else { return }
    stream.destroy()
    onOutput()
  }

  // MARK: From the stream

  func handle(_ event: UDXEvent) {
    switch event {
    case .readable: deliver()
    case .outputTaken: finishWrites(.success(()))
    case .ended: connection?.fail(.closedByPeer)
    case .closed(_, let error): connection?.fail(error.map { .system("\($0)") } ?? .closedByPeer)
    case .message, .moved: break
    }
  }

  private func deliver() {
    guard let connection else { return stream.read { _ in } }
    guard isReading, stream.unreadByteCount > 0 else { return }
    stream.read { connection.read($0) }
    connection.readCompleted()
  }

  private func finishWrites(_ result: Result<Void, any Error>) {
    let finished = waiting
    waiting = []
    for taken in finished { taken(result) }
  }
}

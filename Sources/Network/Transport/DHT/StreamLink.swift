internal import HypercoreCrypto
internal import NIOCore
internal import UDX

/// Carries a connection over a stream of datagrams.
final class StreamLink: ConnectionLink {
  /// How many bytes may wait to be sent before the writer has to wait: what a socket would keep for it.
  static let bufferByteCount = UDXSettings().lowWatermarkByteCount
  /// How long the peer may take to answer the end of a closed connection, besides the round trips.
  static let farewellMilliseconds: UInt64 = 2_000

  let stream: UDXStream
  /// Called when the connection was closed. The peer may not know yet.
  var onClose: (() -> Void)?
  private let onOutput: () -> Void
  private let eventLoop: any EventLoop
  /// Nil after the connection was closed. What the stream tells from here on is for the connection.
  var connection: Connection?
  private var isReading = true
  /// While input waits for a sign of life: the position up to which the peer must acknowledge the output.
  private var awaitedPosition: UInt64?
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

  var hasEnded: Bool { stream.isClosed || stream.hasRemoteEnded }

  func dropOutput() { stream.destroy() }

  func closeConnection() { connection?.close() }

  /// Forgets a closed connection whose peer does not answer its end.
  func giveUp() {
    guard connection == nil, !stream.isClosed else { return }
    stream.destroy()
    onOutput()
  }

  // MARK: After the process has stood still

  /// Whether the peer has connected to this side, as callers do.
  var isAccepted: Bool { connection?.role == .responder }

  /// Holds the input back until the peer shows that it is still there. A caller that was killed meanwhile has not
  /// said so, and its calls must not be carried out now.
  ///
  /// - Returns: whether it waits.
  func awaitSignOfLife() -> Bool {
    // An earlier question stands, or a node whose every turn is slow would never read.
    if isAccepted, awaitedPosition == nil {
      connection?.probe()
      awaitedPosition = stream.outputPositions.upperBound
    }
    return awaitedPosition != nil
  }

  /// Passes the input on if the peer has answered.
  ///
  /// - Returns: whether the wait is over.
  func takeSignOfLife() -> Bool {
    guard hasEnded || stream.outputPositions.lowerBound >= awaitedPosition ?? 0 else { return false }
    awaitedPosition = nil
    deliver()
    return true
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
    guard isReading, awaitedPosition == nil, stream.unreadByteCount > 0 else { return }
    stream.read { connection.read($0) }
    connection.readCompleted()
  }

  private func finishWrites(_ result: Result<Void, any Error>) {
    let finished = waiting
    waiting = []
    for taken in finished { taken(result) }
  }
}

internal import NIOCore

/// What carries the bytes of a connection to the peer and back, in order. Belongs to the event loop.
///
/// It passes what arrives to ``Connection/read(_:)`` and ``Connection/readCompleted()``, and its end to
/// ``Connection/fail(_:)``.
protocol ConnectionLink: AnyObject {
  /// Sends bytes.
  ///
  /// - Parameter taken: called once, perhaps immediately, when the sender need not wait any longer with more.
  func write(_ bytes: ByteBuffer, taken: @escaping (Result<Void, any Error>) -> Void)

  /// Begins or stops to pass on what arrives. At first it does.
  func setReading(_ isReading: Bool)

  /// Tells the peer, after everything that was written, that nothing more follows.
  func end()

  /// Passes nothing more on, in either direction.
  func close()

  /// Whether the peer has not confirmed everything that was written. Always false where the system tells when a peer is
  /// gone.
  var isUnanswered: Bool { get }

  /// Whether the peer has ended the link behind the bytes that were not passed on yet.
  var hasEnded: Bool { get }

  /// Makes ``close()`` drop what was not sent, so that the peer learns of the end before it has read the rest.
  func dropOutput()
}

extension ConnectionLink {
  var isUnanswered: Bool { false }
  var hasEnded: Bool { false }
  func dropOutput() {}
}

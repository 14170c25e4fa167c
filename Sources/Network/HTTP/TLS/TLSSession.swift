import NIOConcurrencyHelpers
import NIOCore

/// The encryption of one connection, without its socket: records go in and plain text comes out, or the other way round.
///
/// Any thread may call it. Records must reach the socket in the order in which the session has made them.
final class TLSSession: @unchecked Sendable {
  /// The client does not speak TLS as this server does. The session is of no further use.
  struct Failure: Error {}

  enum Progress {
    case needsInput
    case established
    case failed
  }

  private let library: LibSSL
  private let connection: OpaquePointer
  /// Guards the connection and the two buffers, which libssl reads and fills through ``streamKind``.
  private let lock = NIOLock()
  private var input = ByteBuffer()
  private var output = ByteBuffer()

  /// The results of `SSL_get_error`.
  private static let (wantsInput, isClosed): (Int32, Int32) = (2, 6)
  /// While it reads, libssl may write warnings and its side of a key update. Those records wait for the next answer, so a
  /// client that keeps asking for them must not fill the memory.
  private static let waitingByteCount = 16 << 10

  init(_ identity: TLSIdentity) throws(Failure) {
    library = identity.library
    guard let connection = library.newConnection(identity.context) else { throw Failure() }
    self.connection = connection
    guard let stream = library.newStream(Self.streamKind) else { throw Failure() }
    library.setStreamOwner(stream, Unmanaged.passUnretained(self).toOpaque())
    library.setStreams(connection, stream, stream)
  }

  deinit { library.freeConnection(connection) }

  /// Continues the handshake, which takes milliseconds of processor time. What follows the handshake in `records` is kept
  /// for ``open(_:)``.
  ///
  /// - Returns: the records for the client; after a failure, an alert that names the cause.
  func shakeHands(_ records: ByteBuffer) -> (reply: ByteBuffer, progress: Progress) {
    using(records) {
      let result = library.accept(connection)
      let progress: Progress =
        result == 1 ? .established : library.explain(connection, result) == Self.wantsInput ? .needsInput : .failed
      return (takeOutput(), progress)
    }
  }

  /// Decrypts the records that are whole by now.
  ///
  /// - Returns: their text, and whether the client has said that it sends no more.
  func open(_ records: ByteBuffer) throws(Failure) -> (text: ByteBuffer, hasEnded: Bool) {
    let opened: (ByteBuffer, Bool)? = using(records) {
      var text = ByteBufferAllocator().buffer(capacity: input.readableBytes)
      var result: Int32 = 1
      while result > 0 {
        text.writeWithUnsafeMutableBytes(minimumWritableBytes: 1) { space in
          result = library.read(connection, space.baseAddress, Int32(clamping: space.count))
          return Int(max(0, result))
        }
      }
      let reason = library.explain(connection, result)
      guard reason == Self.wantsInput || reason == Self.isClosed, output.readableBytes <= Self.waitingByteCount
      else { return nil }
      input = ByteBuffer()
      return (text, reason == Self.isClosed)
    }
    guard let opened else { throw Failure() }
    return opened
  }

  /// Encrypts a text of less than 2 GiB.
  func seal(_ text: UnsafeRawBufferPointer) throws(Failure) -> ByteBuffer {
    guard !text.isEmpty else { return ByteBuffer() }
    let records: ByteBuffer? = using {
      // Each record of 16 KiB adds less than 128 bytes.
      output.reserveCapacity(minimumWritableBytes: text.count + text.count / 128 + 128)
      return library.write(connection, text.baseAddress, Int32(text.count)) == text.count ? takeOutput() : nil
    }
    guard let records else { throw Failure() }
    return records
  }

  /// The record that tells the client that no more follow.
  func end() -> ByteBuffer {
    using {
      _ = library.shutDown(connection)
      return takeOutput()
    }
  }

  private func using<R>(_ records: ByteBuffer = ByteBuffer(), _ body: () -> R) -> R {
    lock.lock()
    defer { lock.unlock() }
    if input.readableBytes == 0 { input = records } else { input.writeImmutableBuffer(records) }
    // An error that an earlier call has left on this thread would count for this connection.
    library.clearErrors()
    return body()
  }

  private func takeOutput() -> ByteBuffer { exchange(&output, with: ByteBuffer()) }

  private static func owner(of stream: LibSSL.Handle) -> TLSSession? {
    LibSSL.shared?.streamOwner(stream).map { Unmanaged<TLSSession>.fromOpaque($0).takeUnretainedValue() }
  }

  /// A BIO on the buffers of a session. The library's own memory BIOs would keep their largest size while a connection is idle.
  nonisolated(unsafe) private static let streamKind: LibSSL.Handle = {
    let isSourceAndSink: Int32 = 0x0400
    guard let library = LibSSL.shared, let kind = library.newStreamKind(isSourceAndSink, "session") else { return nil }
    _ = library.setStreamReader(kind) { stream, space, size in
      guard let session = TLSSession.owner(of: stream), let space else { return -1 }
      let retriesRead: Int32 = 0x09
      session.library.clearStreamFlags(stream, retriesRead)
      let count = session.input.readWithUnsafeReadableBytes { bytes in
        let count = min(bytes.count, Int(size))
        if let start = bytes.baseAddress { space.copyMemory(from: start, byteCount: count) }
        return count
      }
      guard count == 0 else { return Int32(count) }
      session.library.setStreamFlags(stream, retriesRead)
      return -1
    }
    _ = library.setStreamWriter(kind) { stream, bytes, count in
      guard let session = TLSSession.owner(of: stream) else { return -1 }
      return Int32(session.output.writeBytes(UnsafeRawBufferPointer(start: bytes, count: Int(count))))
    }
    _ = library.setStreamControl(kind) { _, command, _, _ in
      let flush: Int32 = 11
      return command == flush ? 1 : 0
    }
    return kind
  }()
}

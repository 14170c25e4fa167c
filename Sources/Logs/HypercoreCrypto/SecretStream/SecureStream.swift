public import ByteCoding

/// # Secure stream
///
/// Encrypts a reliable byte stream and keeps message boundaries: bytes in, messages out, and the reverse. It does no
/// I/O: the owner of the socket passes in the bytes it read and writes the bytes that ``takeOutput()`` returns.
///
/// The transport carries frames: length (3 bytes, little endian) ‖ that many bytes. Each side sends:
///
/// 1. its Noise messages, with empty payloads (none when the handshake ran elsewhere);
/// 2. one header of 56 bytes: stream id (32) ‖ secret stream header (24);
/// 3. sealed messages of at least 17 bytes, one in each frame (``SecretStream``).
///
/// The stream id of a side is `BLAKE2b-256(key = handshake hash, role constant)`, with the constants
/// `namespace("hyperswarm/secret-stream", i)`, i = 0 initiator, 1 responder, 2 for datagrams. A side sends its header
/// as soon as its own handshake is complete, and may send messages right after it. Empty messages are keep-alives.
///
/// This side refuses a bad frame as soon as it has read the length. During the handshake a frame must not be longer
/// than the expected Noise message, a header must have exactly 56 bytes, and a message frame at most
/// ``maximumFrameCount``. So a peer without valid keys can make this side hold at most 96 bytes. Errors are final, and
/// the peer is not told about them.
///
/// Source: docs/reference/formats/wire.md §3.
public struct SecureStream: Sendable {
  enum Phase: Sendable {
    case handshake(NoiseHandshake)
    case header(NoiseHandshake.Outcome)
    case open
    case failed(SecureStreamError)
  }

  /// The role of this side.
  public let role: StreamRole
  /// The longest message frame that this side accepts, in bytes. The message in it is 17 bytes shorter.
  public let maximumFrameCount: Int
  /// The result of the handshake, once it is complete.
  public private(set) var outcome: NoiseHandshake.Outcome?
  /// Whether the peer has proved its keys with a header, so that messages can arrive.
  public var isOpen: Bool { if case .open = phase { true } else { false } }

  var phase: Phase
  var input: [UInt8] = []
  var inputOffset = 0
  var output = OutputBuffer()
  private let header: [UInt8]
  private let expectedRemote: Fixed32?
  var push: SecretStream?
  var pull: SecretStream?
  private var waiting: [[UInt8]] = []

  static let headerFrameCount = 32 + SecretStream.headerCount
  /// The longest frame that the format allows, in bytes.
  public static let maximumFrameCount = 0xff_ffff
  static let sendConstant = namespace("hyperswarm/secret-stream", 2)
  private static let initiatorConstant = namespace("hyperswarm/secret-stream", 0)
  private static let responderConstant = namespace("hyperswarm/secret-stream", 1)

  static func constant(of role: StreamRole) -> Fixed32 { role == .initiator ? initiatorConstant : responderConstant }

  /// The identifier that the peer in `role` sends at the start of its stream.
  public static func streamIdentifier(of role: StreamRole, handshakeHash: [UInt8]) -> Fixed32 {
    var hasher = Blake2b(key: handshakeHash)
    hasher.update(constant(of: role))
    return hasher.finalize32()
  }

  /// Creates a stream that begins with a handshake.
  ///
  /// - Parameters:
  ///   - handshake: a handshake that has not begun.
  ///   - header: 24 random bytes.
  ///   - expectedRemote: the only static key to accept from the peer. An initiator refuses any other key before it
  ///     reveals its own.
  public init(
    handshake: NoiseHandshake, header: [UInt8], expectedRemote: Fixed32? = nil,
    maximumFrameCount: Int = SecureStream.maximumFrameCount
  ) {
    precondition(header.count == SecretStream.headerCount, "a secret stream's header has 24 bytes")
    role = handshake.role
    self.header = header
    self.expectedRemote = expectedRemote
    self.maximumFrameCount = min(maximumFrameCount, SecureStream.maximumFrameCount)
    phase = .handshake(handshake)
    if handshake.writesNext {
      do { try proceed(handshake) } catch { phase = .failed(error) }
    }
  }

  /// Creates a stream whose handshake ran elsewhere.
  public init(
    role: StreamRole, outcome: NoiseHandshake.Outcome, header: [UInt8],
    maximumFrameCount: Int = SecureStream.maximumFrameCount
  ) {
    precondition(header.count == SecretStream.headerCount, "a secret stream's header has 24 bytes")
    self.role = role
    self.header = header
    expectedRemote = nil
    self.maximumFrameCount = min(maximumFrameCount, SecureStream.maximumFrameCount)
    phase = .header(outcome)
    complete(outcome)
  }

  /// Creates a stream that begins with a new XX handshake.
  ///
  /// - Parameter generator: makes the ephemeral key and the header. It must be cryptographically secure.
  public init(
    role: StreamRole, keyPair: KeyPair, expectedRemote: Fixed32? = nil,
    maximumFrameCount: Int = SecureStream.maximumFrameCount, using generator: inout some RandomNumberGenerator
  ) {
    let ephemeral = NoiseKeyPair(KeyPair(using: &generator))
    let handshake = NoiseHandshake(.xx, role: role, static: NoiseKeyPair(keyPair), ephemeral: ephemeral)
    self.init(
      handshake: handshake, header: randomBytes(SecretStream.headerCount, using: &generator),
      expectedRemote: expectedRemote, maximumFrameCount: maximumFrameCount)
  }

  /// Writes this side's next Noise message, if it is its turn, and stores the handshake.
  private mutating func proceed(_ handshake: NoiseHandshake) throws(SecureStreamError) {
    var handshake = handshake
    if handshake.writesNext {
      do { appendFrame(try handshake.write()) } catch { throw .handshake(error) }
    }
    if let outcome = handshake.outcome {
      phase = .header(outcome)
      complete(outcome)
    } else {
      phase = .handshake(handshake)
    }
  }

  mutating func receiveHandshake(_ frame: [UInt8], _ handshake: NoiseHandshake) throws(SecureStreamError) {
    var handshake = handshake
    do { _ = try handshake.read(frame) } catch { throw .handshake(error) }
    if let expectedRemote, let found = handshake.remotePublicKey, found != expectedRemote {
      throw .unexpectedRemoteKey(expected: expectedRemote, found: found)
    }
    try proceed(handshake)
  }

  mutating func receiveHeader(_ frame: [UInt8], _ outcome: NoiseHandshake.Outcome) throws(SecureStreamError) {
    guard frame.count == Self.headerFrameCount else { throw .invalidHeaderCount(frame.count) }
    let identifier = Self.streamIdentifier(of: role.opposite, handshakeHash: outcome.handshakeHash)
    guard Fixed32(frame[..<32]) == identifier else { throw .invalidHeader }
    pull = SecretStream(key: outcome.receiveKey, header: Array(frame[32...]))
    phase = .open
  }

  /// Sends the header and the messages that waited for it.
  private mutating func complete(_ outcome: NoiseHandshake.Outcome) {
    self.outcome = outcome
    appendFrame(Self.streamIdentifier(of: role, handshakeHash: outcome.handshakeHash).bytes + header)
    push = SecretStream(key: outcome.sendKey, header: header)
    for message in waiting { message.withUnsafeBytes { seal($0) } }
    waiting = []
  }

  private mutating func appendFrame(_ bytes: [UInt8]) {
    output.append([UInt8(truncatingIfNeeded: bytes.count), UInt8(truncatingIfNeeded: bytes.count >> 8), 0])
    output.append(bytes)
  }

  /// Seals a message and appends it to the output. Until the handshake is complete, messages wait in memory.
  ///
  /// - Throws: `messageTooLong` above 16 777 198 bytes; the error that ended the stream.
  public mutating func send(_ message: [UInt8]) throws(SecureStreamError) {
    try message.withUnsafeBufferPointer { message throws(SecureStreamError) in
      try send(UnsafeRawBufferPointer(message))
    }
  }

  /// Seals a message in borrowed memory.
  public mutating func send(_ message: UnsafeRawBufferPointer) throws(SecureStreamError) {
    if case .failed(let error) = phase { throw error }
    let limit = Self.maximumFrameCount - SecretStream.overhead
    guard message.count <= limit else { throw .messageTooLong(limit: limit, found: message.count) }
    if push == nil { waiting.append(Array(message)) } else { seal(message) }
  }
}

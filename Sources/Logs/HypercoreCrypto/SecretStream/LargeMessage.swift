internal import CSodium

/// One large message of a ``SecretStream``, sealed or opened with the ChaCha20 and Poly1305 of ``OpenSSL``. The bytes are
/// those of libsodium.
///
/// ```
/// key stream:     64 bytes that begin with the key of Poly1305; 64 for the tag of the message; then the message
/// authenticated:  the second 64 bytes, encrypted ‖ ciphertext ‖ (length mod 16) zeros ‖ LE64(0) ‖ LE64(64 + length)
/// ```
struct LargeMessage: ~Copyable {
  typealias State = crypto_secretstream_xchacha20poly1305_state

  /// Smaller ones are not worth loading the library.
  static let leastByteCount = 128 << 10

  private let library: OpenSSL
  private let cipher: OpaquePointer?
  private let authenticator: OpaquePointer?
  /// The second 64 bytes of the key stream.
  private var head: [UInt8]

  /// Nil when libsodium has to do it.
  init?(_ state: State, byteCount: Int) {
    guard Self.leastByteCount...Int(Int32.max) ~= byteCount, let library = OpenSSL.shared else { return nil }
    self.library = library
    // Swift 6.2 would release a default value twice at the return above.
    head = []
    (cipher, authenticator) = (library.newCipher(), library.newTag(library.poly1305))
    OpenSSL.require(cipher != nil && authenticator != nil ? 1 : 0)
    var stream = [UInt8](repeating: 0, count: 128)
    withUnsafeBytes(of: state) { state in
      // The first four bytes count the blocks of the key stream.
      OpenSSL.require(
        library.beginCipher(
          cipher, library.chaCha20, nil, state.baseAddress, [UInt8](repeating: 0, count: 4) + Array(state[32..<44])))
    }
    stream.withUnsafeMutableBytes { crypt(UnsafeRawBufferPointer($0), into: $0.baseAddress) }
    OpenSSL.require(library.beginTag(authenticator, stream, 32, nil))
    head = Array(stream[64...])
    sodium_memzero(&stream, stream.count)
  }

  deinit {
    library.freeCipher(cipher)
    library.freeTag(authenticator)
  }

  /// - Parameter target: 17 bytes longer than the message.
  func seal(_ message: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer, _ state: inout State) {
    target[0] = head[0]
    crypt(message, into: target.octets + 1)
    let tag = authenticate(UnsafeRawBufferPointer(rebasing: target[...message.count]))
    UnsafeMutableRawBufferPointer(rebasing: target[(1 + message.count)...]).copyBytes(from: tag)
    Self.advance(&state, tag, rekeys: false)
  }

  /// - Returns: whether the message is authentic. If not, nothing has changed.
  func open(_ sealed: UnsafeRawBufferPointer, into target: UnsafeMutableRawPointer?, _ state: inout State) -> Bool {
    let end = sealed.count - 16
    let tag = authenticate(UnsafeRawBufferPointer(rebasing: sealed[..<end]))
    guard sodium_memcmp(tag, sealed.octets + end, 16) == 0 else { return false }
    crypt(UnsafeRawBufferPointer(rebasing: sealed[1..<end]), into: target)
    Self.advance(&state, tag, rekeys: (sealed[0] ^ head[0]) & 2 != 0)
    return true
  }

  private func crypt(_ bytes: UnsafeRawBufferPointer, into target: UnsafeMutableRawPointer?) {
    var count: Int32 = 0
    OpenSSL.require(library.updateCipher(cipher, target, &count, bytes.baseAddress, Int32(bytes.count)))
  }

  /// - Parameter sealed: the encrypted tag of the message, and the ciphertext.
  private func authenticate(_ sealed: UnsafeRawBufferPointer) -> [UInt8] {
    let count = sealed.count - 1
    let end =
      [UInt8](repeating: 0, count: count % 16 + 8) + withUnsafeBytes(of: UInt64(64 + count).littleEndian, Array.init)
    OpenSSL.require(library.updateTag(authenticator, [sealed[0]] + Array(head[1...]), 64))
    OpenSSL.require(library.updateTag(authenticator, sealed.octets + 1, count))
    OpenSSL.require(library.updateTag(authenticator, end, end.count))
    var (tag, length) = ([UInt8](repeating: 0, count: 16), 0)
    OpenSSL.require(library.endTag(authenticator, &tag, &length, 16))
    return tag
  }

  private static func advance(_ state: inout State, _ tag: [UInt8], rekeys: Bool) {
    let hasWrapped = withUnsafeMutableBytes(of: &state) { state in
      for index in 0..<8 { state[36 + index] ^= tag[index] }
      sodium_increment(state.octets + 32, 4)
      return sodium_is_zero(state.octets + 32, 4) == 1
    }
    if rekeys || hasWrapped { crypto_secretstream_xchacha20poly1305_rekey(&state) }
  }
}

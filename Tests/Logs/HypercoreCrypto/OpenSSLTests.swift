import ByteCoding
import CSodium
import TestSupport
import Testing

@testable import HypercoreCrypto

/// OpenSSL gives the results of libsodium.
@Suite struct OpenSSLTests {
  @Test func libraryIsFound() { #expect(OpenSSL.shared != nil) }

  @Test(arguments: [true, false]) func hashesInPieces(isFast: Bool) {
    let bytes = (0..<300_007).map { UInt8(truncatingIfNeeded: $0 &* 31 >> 3) }
    var expected = [UInt8](repeating: 0, count: 32)
    crypto_hash_sha256(&expected, bytes, UInt64(bytes.count))
    let hash = SHA256(isFast ? .shared : nil)
    for piece in [0..<0, 0..<1, 1..<64, 64..<70_001, 70_001..<bytes.count] { hash.update(bytes[piece]) }
    #expect(hash.finalize().bytes == expected)
  }

  /// The counter wraps on the way, and every third message asks for a new key.
  @Test func largeMessagesAreThoseOfLibsodium() throws {
    let start = Array(UInt8(1)...32) + [0xfb, 0xff, 0xff, 0xff] + Array(UInt8(1)...8)
    var (sender, receiver) = (try #require(SecretStream(state: start)), try #require(SecretStream(state: start)))
    var state = crypto_secretstream_xchacha20poly1305_state()
    withUnsafeMutableBytes(of: &state) { $0.copyBytes(from: start) }
    for extra in -1..<66 {
      let message = (0..<LargeMessage.leastByteCount + extra).map { UInt8(truncatingIfNeeded: $0 &+ extra) }
      let tag: UInt8 = extra % 3 == 2 ? 2 : 0
      var expected = [UInt8](repeating: 0, count: message.count + SecretStream.overhead)
      crypto_secretstream_xchacha20poly1305_push(&state, &expected, nil, message, UInt64(message.count), nil, 0, tag)
      for place in [0, 1, message.count, expected.count - 1] {
        var changed = expected
        changed[place] ^= 1
        #expect(receiver.open(changed) == nil)
      }
      #expect(receiver.open(expected) == message)
      #expect(receiver.stateBytes == withUnsafeBytes(of: state) { Array($0[..<44]) })
      if tag == 0 { #expect(sender.seal(message) == expected) } else { sender = receiver }
      #expect(sender.stateBytes == receiver.stateBytes)
    }
  }
}

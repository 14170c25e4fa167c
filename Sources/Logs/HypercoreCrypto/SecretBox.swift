public import ByteCoding
internal import CSodium

/// Encrypts single messages with a shared key: libsodium's `crypto_secretbox`, XSalsa20-Poly1305. A box is the tag
/// (16 bytes), then the ciphertext.
public enum SecretBox {
  /// Size of a nonce in bytes.
  public static let nonceLength = 24
  /// Number of bytes that a box adds to its message.
  public static let overhead = 16

  /// Encrypts a message.
  ///
  /// - Parameter nonce: 24 bytes. Never use a nonce twice with one key.
  public static func seal(_ message: [UInt8], nonce: [UInt8], key: Fixed32) -> [UInt8] {
    precondition(nonce.count == nonceLength, "a nonce has 24 bytes")
    _ = Sodium.ready
    var box = [UInt8](repeating: 0, count: message.count + overhead)
    key.withUnsafeBytes { _ = crypto_secretbox_easy(&box, message, UInt64(message.count), nonce, $0.octets) }
    return box
  }

  /// Decrypts a box. Returns nil when it is too short or does not authenticate.
  public static func open(_ box: [UInt8], nonce: [UInt8], key: Fixed32) -> [UInt8]? {
    precondition(nonce.count == nonceLength, "a nonce has 24 bytes")
    guard box.count >= overhead else { return nil }
    _ = Sodium.ready
    var message = [UInt8](repeating: 0, count: box.count - overhead)
    let result = key.withUnsafeBytes {
      crypto_secretbox_open_easy(&message, box, UInt64(box.count), nonce, $0.octets)
    }
    return result == 0 ? message : nil
  }
}

public import ByteCoding

/// This file is the only source of random bytes, and the caller passes the generator. Programs use
/// `SystemRandomNumberGenerator`, which reads the kernel's cryptographic source, or ``KeyPair/random()``; simulations use a
/// seeded generator.
extension Fixed32 {
  /// 32 random bytes for a seed, a primary key or a secret.
  ///
  /// - Parameter generator: must be cryptographically secure when the result is secret.
  public static func random(using generator: inout some RandomNumberGenerator) -> Fixed32 {
    let words = (generator.next(), generator.next(), generator.next(), generator.next())
    return Fixed32 { target in Swift.withUnsafeBytes(of: words) { target.copyMemory(from: $0) } }
  }

  /// 32 bytes from the system's cryptographic source.
  package static func random() -> Fixed32 {
    var generator = SystemRandomNumberGenerator()
    return random(using: &generator)
  }
}

/// `count` random bytes.
///
/// - Parameter generator: must be cryptographically secure when the result is secret.
public func randomBytes(_ count: Int, using generator: inout some RandomNumberGenerator) -> [UInt8] {
  precondition(count >= 0, "a byte count is not negative")
  var bytes: [UInt8] = []
  bytes.reserveCapacity(count + 8)
  while bytes.count < count {
    withUnsafeBytes(of: generator.next().littleEndian) { bytes.append(contentsOf: $0) }
  }
  bytes.removeLast(bytes.count - count)
  return bytes
}

extension KeyPair {
  /// Creates a new Ed25519 key pair from 32 random bytes.
  public init(using generator: inout some RandomNumberGenerator) { self.init(seed: .random(using: &generator)) }
}

extension KeyPair {
  /// A new key pair from the system's cryptographic source.
  public static func random() -> KeyPair {
    var generator = SystemRandomNumberGenerator()
    return KeyPair(using: &generator)
  }
}

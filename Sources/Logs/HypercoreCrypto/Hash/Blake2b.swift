public import ByteCoding
internal import CSodium

/// BLAKE2b (RFC 7693) over any number of pieces, with 16 to 64 bytes of output and an optional key.
public struct Blake2b: ~Copyable {
  /// Libsodium's state needs 64-byte alignment, which an imported struct cannot have. So it lives on the heap.
  private let state: OpaquePointer
  private let memory: UnsafeMutableRawPointer
  private let outputLength: Int

  /// Starts a hash of `outputLength` bytes. A `key` of 1 to 64 bytes makes it a keyed hash.
  public init(outputLength: Int = 32, key: [UInt8] = []) {
    _ = Sodium.ready
    memory = .allocate(byteCount: crypto_generichash_statebytes(), alignment: 64)
    state = OpaquePointer(memory)
    self.outputLength = outputLength
    let result = crypto_generichash_init(state, key, key.count, outputLength)
    precondition(result == 0, "BLAKE2b takes 16 to 64 bytes of output and at most 64 bytes of key")
  }

  deinit { memory.deallocate() }

  /// Adds bytes.
  public mutating func update(_ bytes: [UInt8]) { crypto_generichash_update(state, bytes, UInt64(bytes.count)) }

  /// Adds 32 bytes.
  public mutating func update(_ value: Fixed32) {
    value.withUnsafeBytes { _ = crypto_generichash_update(state, $0.octets, 32) }
  }

  /// Adds eight bytes, little endian.
  public mutating func update(_ value: UInt64) {
    withUnsafeBytes(of: value.littleEndian) {
      _ = crypto_generichash_update(state, $0.octets, 8)
    }
  }

  /// Returns the hash as bytes and ends this value.
  public consuming func finalize() -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: outputLength) { buffer, count in
      crypto_generichash_final(state, buffer.octets, outputLength)
      count = outputLength
    }
  }

  /// Returns the 32-byte hash and ends this value.
  public consuming func finalize32() -> Fixed32 {
    precondition(outputLength == 32, "this hash has another length")
    return Fixed32 { crypto_generichash_final(state, $0.octets, 32) }
  }

  /// The BLAKE2b-256 hash of `bytes`.
  public static func hash(_ bytes: [UInt8], key: [UInt8] = []) -> Fixed32 {
    _ = Sodium.ready
    return Fixed32 {
      _ = crypto_generichash($0.octets, 32, bytes, UInt64(bytes.count), key, key.count)
    }
  }

  /// The BLAKE2b-256 hash of the concatenated pieces.
  public static func hash(_ pieces: [[UInt8]], key: [UInt8] = []) -> Fixed32 {
    var hasher = Blake2b(key: key)
    for piece in pieces { hasher.update(piece) }
    return hasher.finalize32()
  }
}

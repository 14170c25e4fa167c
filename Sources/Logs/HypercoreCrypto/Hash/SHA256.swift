package import ByteCoding
internal import CSodium

/// The SHA-256 of a file, from its bytes in order. Use it on one thread at a time.
package final class SHA256 {
  private let fast: (library: OpenSSL, state: OpaquePointer)?
  private var state = crypto_hash_sha256_state()

  package convenience init() { self.init(.shared) }

  init(_ library: OpenSSL?) {
    fast = library.flatMap { library in library.newDigest().map { (library, $0) } }
    if let (library, state) = fast { OpenSSL.require(library.beginDigest(state, library.sha256, nil)) }
    crypto_hash_sha256_init(&state)
  }

  deinit { if let (library, state) = fast { library.freeDigest(state) } }

  package static func hash(_ bytes: [UInt8]) -> Fixed32 {
    let hash = SHA256()
    hash.update(bytes[...])
    return hash.finalize()
  }

  package func update(_ bytes: ArraySlice<UInt8>) { bytes.withUnsafeBytes { update($0) } }

  package func update(_ bytes: UnsafeRawBufferPointer) {
    guard !bytes.isEmpty else { return }
    if let (library, state) = fast {
      return OpenSSL.require(library.updateDigest(state, bytes.baseAddress, bytes.count))
    }
    crypto_hash_sha256_update(&state, bytes.octets, UInt64(bytes.count))
  }

  /// The hash. Nothing may follow.
  package func finalize() -> Fixed32 {
    Fixed32 { hash in
      if let (library, state) = fast { return OpenSSL.require(library.endDigest(state, hash.baseAddress, nil)) }
      crypto_hash_sha256_final(&state, hash.octets)
    }
  }
}

internal import Glibc

/// The system's libcrypto 3, which uses the newest instructions of the processor. It hashes five times as fast as
/// libsodium, and encrypts three times as fast.
///
/// It is loaded at its first use, because that takes longer than most tools run. Where it is missing, libsodium gives
/// the same results. See docs/internals/adr/0032.
struct OpenSSL: @unchecked Sendable {
  typealias Bytes = UnsafeRawPointer?
  typealias Result = UnsafeMutableRawPointer?
  typealias Handle = OpaquePointer?

  static let shared = OpenSSL()

  let sha256, chaCha20, poly1305: OpaquePointer

  let newDigest: @convention(c) () -> Handle
  let beginDigest: @convention(c) (Handle, Handle, Handle) -> Int32
  let updateDigest: @convention(c) (Handle, Bytes, Int) -> Int32
  let endDigest: @convention(c) (Handle, Result, Result) -> Int32
  let freeDigest: @convention(c) (Handle) -> Void

  let newCipher: @convention(c) () -> Handle
  let beginCipher: @convention(c) (Handle, Handle, Handle, Bytes, Bytes) -> Int32
  let updateCipher: @convention(c) (Handle, Result, UnsafeMutablePointer<Int32>, Bytes, Int32) -> Int32
  let freeCipher: @convention(c) (Handle) -> Void

  let newTag: @convention(c) (Handle) -> Handle
  let beginTag: @convention(c) (Handle, Bytes, Int, Handle) -> Int32
  let updateTag: @convention(c) (Handle, Bytes, Int) -> Int32
  let endTag: @convention(c) (Handle, Result, UnsafeMutablePointer<Int>, Int) -> Int32
  let freeTag: @convention(c) (Handle) -> Void

  private struct Missing: Error {}

  private init?() {
    guard let library = dlopen("libcrypto.so.3", RTLD_LAZY | RTLD_LOCAL) else { return nil }
    func function<Function>(_ name: String) throws(Missing) -> Function {
      guard let symbol = dlsym(library, name) else { throw Missing() }
      return unsafeBitCast(symbol, to: Function.self)
    }
    // The settings of the system may forbid an algorithm.
    func algorithm(_ kind: String, _ name: String) throws(Missing) -> OpaquePointer {
      let fetch: @convention(c) (Handle, UnsafePointer<CChar>, Bytes) -> Handle = try function("EVP_\(kind)_fetch")
      guard let found = fetch(nil, name, nil) else { throw Missing() }
      return found
    }
    do {
      // Other threads may still use the library when the process ends: OPENSSL_INIT_NO_ATEXIT.
      let begin: @convention(c) (UInt64, Handle) -> Int32 = try function("OPENSSL_init_crypto")
      guard begin(0x8_0000, nil) == 1 else { return nil }
      sha256 = try algorithm("MD", "SHA256")
      chaCha20 = try algorithm("CIPHER", "ChaCha20")
      poly1305 = try algorithm("MAC", "POLY1305")
      newDigest = try function("EVP_MD_CTX_new")
      beginDigest = try function("EVP_DigestInit_ex")
      updateDigest = try function("EVP_DigestUpdate")
      endDigest = try function("EVP_DigestFinal_ex")
      freeDigest = try function("EVP_MD_CTX_free")
      newCipher = try function("EVP_CIPHER_CTX_new")
      beginCipher = try function("EVP_EncryptInit_ex")
      updateCipher = try function("EVP_EncryptUpdate")
      freeCipher = try function("EVP_CIPHER_CTX_free")
      newTag = try function("EVP_MAC_CTX_new")
      beginTag = try function("EVP_MAC_init")
      updateTag = try function("EVP_MAC_update")
      endTag = try function("EVP_MAC_final")
      freeTag = try function("EVP_MAC_CTX_free")
    } catch {
      return nil
    }
  }

  /// These functions fail only when memory runs out, and a result must never be used then.
  static func require(_ status: Int32) { precondition(status == 1, "libcrypto has run out of memory") }
}

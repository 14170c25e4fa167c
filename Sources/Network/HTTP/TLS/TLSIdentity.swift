import Glibc

/// A certificate chain with its private key, ready for handshakes. It never changes: a renewal makes a new identity,
/// and each connection keeps the identity with which it began.
package final class TLSIdentity: @unchecked Sendable {
  /// Why the contents of two files are no identity.
  enum Flaw: Error {
    case noCertificate
    /// Certificates are counted from 1.
    case brokenCertificate(Int)
    case noKey
    case encryptedKey
    case foreignKey
    /// The key belongs to this certificate instead of the first.
    case wrongOrder(Int)
    /// With the words of libssl, as for a key that is too short.
    case refused(String)
  }

  /// The time in which clients accept the first certificate, in milliseconds since 1970.
  package let validity: ClosedRange<UInt64>
  let library: LibSSL
  let context: OpaquePointer

  /// - Parameters:
  ///   - chain: PEM text with the server's certificate, and then those of its issuers. Other blocks are skipped.
  ///   - key: PEM text with the private key.
  init(chain: [UInt8], key keyText: [UInt8], _ library: LibSSL) throws(Flaw) {
    var certificates: [OpaquePointer] = []
    defer { certificates.forEach { library.freeCertificate($0) } }
    Self.reading(chain, library) { stream in
      while let next = library.readCertificate(stream, nil, Self.noPassword, nil) { certificates.append(next) }
    }
    // A file that is still being written may end within a certificate.
    guard certificates.count >= chain.ranges(of: Array("-----BEGIN CERT".utf8)).count else {
      throw .brokenCertificate(certificates.count + 1)
    }
    guard let first = certificates.first else { throw .noCertificate }
    guard let key = Self.reading(keyText, library, { library.readKey($0, nil, Self.noPassword, nil) }) else {
      throw keyText.contains(Array("ENCRYPTED".utf8)) ? .encryptedKey : .noKey
    }
    defer { library.freeKey(key) }
    guard let index = certificates.firstIndex(where: { library.certificateHasKey($0, key) == 1 }) else {
      throw .foreignKey
    }
    guard index == 0 else { throw .wrongOrder(index + 1) }

    library.clearErrors()
    guard let context = library.newContext(library.serverMethod()) else { throw .refused(library.problem) }
    guard Self.configure(context, library), library.useCertificate(context, first) == 1,
      library.useKey(context, key) == 1,
      certificates.dropFirst().allSatisfy({ library.controlContext(context, Control.addToChain, 1, $0) == 1 })
    else {
      defer { library.freeContext(context) }
      throw .refused(library.problem)
    }
    let (start, end) = (Self.time(library.startTime(first), library), Self.time(library.endTime(first), library))
    (self.context, self.library, validity) = (context, library, min(start, end)...end)
  }

  deinit { library.freeContext(context) }

  /// The commands of `SSL_CTX_ctrl`, which C programs know as macros.
  private enum Control {
    static let addMode: Int32 = 33
    static let setCacheMode: Int32 = 44
    static let addToChain: Int32 = 89
    static let setMinimumVersion: Int32 = 123
    static let minimumVersion: Int32 = 130
  }

  /// The system's settings choose the ciphers, and may also demand a version above TLS 1.2.
  private static func configure(_ context: OpaquePointer, _ library: LibSSL) -> Bool {
    let (tls12, releasesIdleBuffers) = (0x0303, 0x10)
    let (noTickets, noRenegotiation): (UInt64, UInt64) = (1 << 14, 1 << 30)
    // Sessions are not resumed: a cache would grow with the clients, and the key of tickets would need rotating.
    _ = library.controlContext(context, Control.setCacheMode, 0, nil)
    _ = library.setTicketCount(context, 0)
    _ = library.setOptions(context, noTickets | noRenegotiation)
    _ = library.controlContext(context, Control.addMode, releasesIdleBuffers, nil)
    let version = max(tls12, library.controlContext(context, Control.minimumVersion, 0, nil))
    return library.controlContext(context, Control.setMinimumVersion, version, nil) == 1
  }

  /// Without this function, libssl would ask at the terminal for the password of an encrypted key.
  private static let noPassword: LibSSL.PasswordSource = { _, _, _, _ in -1 }

  private static func reading<R>(_ text: [UInt8], _ library: LibSSL, _ body: (LibSSL.Handle) -> R) -> R {
    // An empty array has no address, and a last line may lack its end.
    (text + [0x0a]).withUnsafeBytes { bytes in
      let stream = library.newMemoryStream(bytes.baseAddress, Int32(bytes.count))
      defer { _ = library.freeStream(stream) }
      return body(stream)
    }
  }

  private static func time(_ time: LibSSL.Handle, _ library: LibSSL) -> UInt64 {
    var parts = tm()
    guard library.splitTime(time, &parts) == 1 else { return 0 }
    return UInt64(clamping: timegm(&parts)) * 1_000
  }
}

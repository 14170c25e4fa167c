import Glibc

/// The functions of the system's libssl 3 that a server needs, with those of the libcrypto that it brings.
///
/// The library is loaded at its first use, so a node without HTTPS neither needs it nor waits for it.
/// See docs/internals/adr/0065.
struct LibSSL: @unchecked Sendable {
  typealias Handle = OpaquePointer?
  typealias Bytes = UnsafeRawPointer?
  typealias Buffer = UnsafeMutableRawPointer?
  typealias PasswordSource = @convention(c) (Buffer, Int32, Int32, Buffer) -> Int32

  /// Nil if the library is missing.
  static let shared = try? LibSSL()

  // Errors, of which each thread has its own queue.
  let clearErrors: @convention(c) () -> Void
  let peekError: @convention(c) () -> UInt
  let errorReason: @convention(c) (UInt) -> UnsafePointer<CChar>?

  // Sources and sinks of bytes, which libssl calls BIOs.
  let newMemoryStream: @convention(c) (Bytes, Int32) -> Handle
  let newStreamKind: @convention(c) (Int32, UnsafePointer<CChar>) -> Handle
  let setStreamReader: @convention(c) (Handle, @convention(c) (Handle, Buffer, Int32) -> Int32) -> Int32
  let setStreamWriter: @convention(c) (Handle, @convention(c) (Handle, Bytes, Int32) -> Int32) -> Int32
  let setStreamControl: @convention(c) (Handle, @convention(c) (Handle, Int32, Int, Buffer) -> Int) -> Int32
  let newStream: @convention(c) (Handle) -> Handle
  let setStreamOwner: @convention(c) (Handle, Buffer) -> Void
  let streamOwner: @convention(c) (Handle) -> Buffer
  let setStreamFlags, clearStreamFlags: @convention(c) (Handle, Int32) -> Void
  let freeStream: @convention(c) (Handle) -> Int32

  // Certificates and keys.
  let readCertificate, readKey: @convention(c) (Handle, Buffer, PasswordSource, Buffer) -> Handle
  let certificateHasKey: @convention(c) (Handle, Handle) -> Int32
  let startTime, endTime: @convention(c) (Handle) -> Handle
  let splitTime: @convention(c) (Handle, Buffer) -> Int32
  let freeCertificate, freeKey: @convention(c) (Handle) -> Void

  // The settings that all connections with one certificate share.
  let serverMethod: @convention(c) () -> Handle
  let newContext: @convention(c) (Handle) -> Handle
  let controlContext: @convention(c) (Handle, Int32, Int, Handle) -> Int
  let setOptions: @convention(c) (Handle, UInt64) -> UInt64
  let setTicketCount: @convention(c) (Handle, Int) -> Int32
  let useCertificate, useKey: @convention(c) (Handle, Handle) -> Int32
  let freeContext: @convention(c) (Handle) -> Void

  // One connection.
  let newConnection: @convention(c) (Handle) -> Handle
  let setStreams: @convention(c) (Handle, Handle, Handle) -> Void
  let accept, shutDown: @convention(c) (Handle) -> Int32
  let read: @convention(c) (Handle, Buffer, Int32) -> Int32
  let write: @convention(c) (Handle, Bytes, Int32) -> Int32
  let explain: @convention(c) (Handle, Int32) -> Int32
  let freeConnection: @convention(c) (Handle) -> Void

  private struct Missing: Error {}

  private init() throws(Missing) {
    guard let library = dlopen("libssl.so.3", RTLD_LAZY | RTLD_LOCAL) else { throw Missing() }
    func function<Function>(_ name: String) throws(Missing) -> Function {
      guard let symbol = dlsym(library, name) else { throw Missing() }
      return unsafeBitCast(symbol, to: Function.self)
    }
    // Other threads may still use the library when the process ends: OPENSSL_INIT_NO_ATEXIT.
    let begin: @convention(c) (UInt64, Handle) -> Int32 = try function("OPENSSL_init_crypto")
    guard begin(0x8_0000, nil) == 1 else { throw Missing() }
    clearErrors = try function("ERR_clear_error")
    peekError = try function("ERR_peek_error")
    errorReason = try function("ERR_reason_error_string")
    newMemoryStream = try function("BIO_new_mem_buf")
    newStreamKind = try function("BIO_meth_new")
    setStreamReader = try function("BIO_meth_set_read")
    setStreamWriter = try function("BIO_meth_set_write")
    setStreamControl = try function("BIO_meth_set_ctrl")
    newStream = try function("BIO_new")
    setStreamOwner = try function("BIO_set_data")
    streamOwner = try function("BIO_get_data")
    setStreamFlags = try function("BIO_set_flags")
    clearStreamFlags = try function("BIO_clear_flags")
    freeStream = try function("BIO_free")
    readCertificate = try function("PEM_read_bio_X509")
    readKey = try function("PEM_read_bio_PrivateKey")
    certificateHasKey = try function("X509_check_private_key")
    startTime = try function("X509_get0_notBefore")
    endTime = try function("X509_get0_notAfter")
    splitTime = try function("ASN1_TIME_to_tm")
    freeCertificate = try function("X509_free")
    freeKey = try function("EVP_PKEY_free")
    serverMethod = try function("TLS_server_method")
    newContext = try function("SSL_CTX_new")
    controlContext = try function("SSL_CTX_ctrl")
    setOptions = try function("SSL_CTX_set_options")
    setTicketCount = try function("SSL_CTX_set_num_tickets")
    useCertificate = try function("SSL_CTX_use_certificate")
    useKey = try function("SSL_CTX_use_PrivateKey")
    freeContext = try function("SSL_CTX_free")
    newConnection = try function("SSL_new")
    setStreams = try function("SSL_set_bio")
    accept = try function("SSL_accept")
    shutDown = try function("SSL_shutdown")
    read = try function("SSL_read")
    write = try function("SSL_write")
    explain = try function("SSL_get_error")
    freeConnection = try function("SSL_free")
  }

  /// The library's words for the oldest error of this thread.
  var problem: String { errorReason(peekError()).map { String(cString: $0) } ?? "no reason is given" }
}

import Glibc
import Synchronization

/// The system's libcurl, which knows TLS, certificates and proxies, with the connections that it keeps open.
///
/// It is loaded only for an upstream, because that takes longer than most tools run (docs/internals/adr/0046).
package final class LibCurl: Sendable {
  /// The numbers of `CURLOPT_…`, which never change.
  enum Option: Int32 {
    case timeout = 13, lowSpeedLimit = 19, lowSpeedTime = 20, connectionCount = 71, connectTimeout = 78
    case bufferSize = 98, noSignal = 99, suppressConnectHeaders = 265, connectionAge = 288
    case writeData = 10_001, url = 10_002, range = 10_007, errorBuffer = 10_010, userAgent = 10_018, header = 10_023
    case headerData = 10_029, caFile = 10_065, caFolder = 10_097, form = 10_165, noProxy = 10_177, resolve = 10_203
    case writeFunction = 20_011, headerFunction = 20_079
  }

  enum Value {
    case number(Int), text(String)
    /// A list of one item.
    case list(String)
  }

  struct Failure: Error {
    let code: Int32
    let text: String
    /// The proxy's answer to `CONNECT`, or 0.
    let proxyStatus: Int
  }

  private final class Receiver {
    let sink: Curl.Sink
    var error: (any Error)?

    init(_ sink: @escaping Curl.Sink) { self.sink = sink }
  }

  private struct Missing: Error {}

  /// A pointer or a `long`. Linux passes both to a variadic function as it does to any other.
  private typealias Word = Int

  private static let idleCount = 32
  private static let connectStatusInfo: Int32 = 0x20_0016

  private let newHandle: @convention(c) () -> Word
  private let reset, freeHandle, freeList: @convention(c) (Word) -> Void
  private let setOption: @convention(c) (Word, Int32, Word) -> Int32
  private let getInfo: @convention(c) (Word, Int32, UnsafeMutablePointer<Word>) -> Int32
  private let run: @convention(c) (Word) -> Int32
  private let append: @convention(c) (Word, UnsafePointer<CChar>) -> Word
  private let describe: @convention(c) (Int32) -> UnsafePointer<CChar>
  /// Each handle keeps the connections of its last requests.
  private let idle = Mutex([Word]())

  /// Nil if the system has no libcurl.
  package init?() {
    guard let library = dlopen("libcurl.so.4", RTLD_LAZY) ?? dlopen("libcurl-gnutls.so.4", RTLD_LAZY) else {
      return nil
    }
    func function<Function>(_ name: String) throws(Missing) -> Function {
      guard let symbol = dlsym(library, name) else { throw Missing() }
      return unsafeBitCast(symbol, to: Function.self)
    }
    // Other threads may still use TLS when the process ends: OPENSSL_INIT_NO_ATEXIT.
    _ = try? (function("OPENSSL_init_crypto") as @convention(c) (UInt64, Word) -> Int32)(0x8_0000, 0)
    do {
      guard try (function("curl_global_init") as @convention(c) (Word) -> Int32)(3) == 0 else { return nil }
      newHandle = try function("curl_easy_init")
      reset = try function("curl_easy_reset")
      freeHandle = try function("curl_easy_cleanup")
      freeList = try function("curl_slist_free_all")
      setOption = try function("curl_easy_setopt")
      getInfo = try function("curl_easy_getinfo")
      run = try function("curl_easy_perform")
      append = try function("curl_slist_append")
      describe = try function("curl_easy_strerror")
    } catch { return nil }
    // Older versions write to TLS connections that may be closed.
    signal(SIGPIPE, SIG_IGN)
  }

  /// Makes one request.
  ///
  /// - Throws: ``Failure``, or the error of a sink.
  func perform(_ options: [Option: Value], headerLine: @escaping Curl.Sink, body: @escaping Curl.Sink) throws {
    let handle = idle.withLock { $0.popLast() } ?? newHandle()
    guard handle != 0 else { throw Failure(code: 2, text: String(cString: describe(2)), proxyStatus: 0) }
    let (receivers, message) = (
      [headerLine, body].map(Receiver.init), UnsafeMutablePointer<CChar>.allocate(capacity: 256)
    )
    message.initialize(to: 0)
    var (lists, code, proxyStatus) = ([Word](), Int32(0), 0)
    defer {
      reset(handle)
      lists.forEach(freeList)
      message.deallocate()
      release(handle, afterFailure: code != 0 && receivers.allSatisfy { $0.error == nil })
    }
    func set(_ option: Option, _ value: Word) { if code == 0 { code = setOption(handle, option.rawValue, value) } }
    for (option, value) in options {
      switch value {
      case .number(let number): set(option, number)
      case .text(let text): text.withCString { set(option, Word(bitPattern: $0)) }
      case .list(let item):
        lists.append(append(0, item))
        set(option, lists[lists.count - 1])
      }
    }
    for (option, receiver) in zip([Option.headerData, .writeData], receivers) {
      set(option, Word(bitPattern: Unmanaged.passUnretained(receiver).toOpaque()))
    }
    for option in [Option.headerFunction, .writeFunction] { set(option, unsafeBitCast(Self.receive, to: Word.self)) }
    set(.errorBuffer, Word(bitPattern: message))
    if code == 0 { code = run(handle) }
    for case let error? in receivers.map(\.error) { throw error }
    guard code != 0 else { return }
    _ = getInfo(handle, Self.connectStatusInfo, &proxyStatus)
    let text = String(cString: message.pointee == 0 ? describe(code) : UnsafePointer(message))
    throw Failure(code: code, text: String(text.prefix { !$0.isNewline }), proxyStatus: proxyStatus)
  }

  private static let receive: @convention(c) (UnsafeRawPointer?, Int, Int, UnsafeRawPointer) -> Int = {
    bytes, _, count, context in
    let receiver = Unmanaged<Receiver>.fromOpaque(context).takeUnretainedValue()
    do { try receiver.sink(UnsafeRawBufferPointer(start: bytes, count: count)) } catch { receiver.error = error }
    return receiver.error == nil ? count : -1
  }

  /// After a failure of the link, the idle connections may be dead, too, and each would take a timeout to tell.
  private func release(_ handle: Word, afterFailure: Bool) {
    idle.withLock { idle in
      idle.append(handle)
      let surplus = Array(idle.dropLast(afterFailure ? 0 : Self.idleCount))
      idle.removeFirst(surplus.count)
      return surplus
    }.forEach(freeHandle)
  }
}

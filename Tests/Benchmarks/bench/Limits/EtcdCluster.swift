import Glibc

/// Three nodes of etcd on the loopback, each a process with a directory of its own, and callers of the first. They speak
/// HTTP with JSON, which needs no library.
final class EtcdCluster {
  private var servers: [RunningProgram] = []
  private let port: UInt16
  private var calls: [HTTPCall] = []
  private var count = 0

  init(_ workspace: Workspace) throws {
    let program = try Self.program()
    let ports = try (0..<6).map { _ in try Self.freePort() }
    port = ports[0]
    let members = (0..<3).map { "n\($0)=http://127.0.0.1:\(ports[3 + $0])" }.joined(separator: ",")
    for node in 0..<3 {
      let (client, peer) = ("http://127.0.0.1:\(ports[node])", "http://127.0.0.1:\(ports[3 + node])")
      servers.append(
        try RunningProgram(
          program,
          [
            "--name", "n\(node)", "--data-dir", workspace.fresh("etcd"), "--listen-client-urls", client,
            "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", members, "--log-level", "error",
          ], errors: workspace.fresh("etcd-log")))
    }
    let deadline = now() + 20
    while (try? puts(1)) == nil {
      guard now() < deadline else { throw BenchError("etcd does not get ready") }
      calls = []
      usleep(100_000)
    }
  }

  /// Looks for etcd in the directories of `PATH`.
  private static func program() throws -> String {
    let path = getenv("PATH").map { String(cString: $0) } ?? ""
    for directory in path.split(separator: ":") where access("\(directory)/etcd", X_OK) == 0 {
      return "\(directory)/etcd"
    }
    throw BenchError("etcd is not installed (Debian: etcd-server)")
  }

  /// A port that nothing listens on.
  static func freePort() throws -> UInt16 {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    defer { close(descriptor) }
    var address = HTTPCall.loopback(0)
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let isBound = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, length) == 0 && getsockname(descriptor, $0, &length) == 0
      }
    }
    guard isBound else { throw BenchError("no free port") }
    return UInt16(bigEndian: address.sin_port)
  }

  private func open(_ number: Int) throws {
    while calls.count < number { calls.append(try HTTPCall(port: port)) }
  }

  /// A put of about as many bytes as a registry entry. etcd wants key and value in Base64, of which any letters are some.
  private func next() -> String {
    count += 1
    let digits = String(count)
    let key = "entry" + String(repeating: "0", count: 11 - digits.utf8.count) + digits
    return #"{"key":"\#(key)","value":"\#(String(repeating: "A", count: 64))"}"#
  }

  /// Puts entries one after the other, and gives the milliseconds of each.
  func puts(_ number: Int) throws -> [Double] {
    try open(1)
    return try (0..<number).map { _ in
      let body = next()
      let start = now()
      try calls[0].send(body)
      try calls[0].receive()
      return (now() - start) * 1000
    }
  }

  /// Keeps `window` puts in flight until all are answered.
  func puts(_ number: Int, inFlight window: Int) throws -> Sample {
    try open(window)
    let start = now()
    var left = number
    var descriptors = calls.map { pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0) }
    for index in 0..<min(window, number) {
      try calls[index].send(next())
      left -= 1
    }
    var answered = 0
    while answered < number {
      guard poll(&descriptors, nfds_t(descriptors.count), 10_000) > 0 else { throw BenchError("etcd does not answer") }
      for index in descriptors.indices where descriptors[index].revents != 0 {
        try calls[index].receive()
        answered += 1
        guard left > 0 else { continue }
        left -= 1
        try calls[index].send(next())
      }
    }
    return Sample(operations: Double(number), seconds: now() - start)
  }
}

/// A connection to etcd, for one call at a time.
private final class HTTPCall {
  let descriptor: Int32
  private var buffer = [UInt8](repeating: 0, count: 4096)

  static func loopback(_ port: UInt16) -> sockaddr_in {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    address.sin_port = port.bigEndian
    return address
  }

  init(port: UInt16) throws {
    descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    var address = Self.loopback(port)
    let isConnected = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
      }
    }
    guard isConnected else { throw BenchError("no connection to etcd") }
    var on: Int32 = 1
    setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &on, socklen_t(MemoryLayout<Int32>.size))
  }

  deinit { close(descriptor) }

  func send(_ body: String) throws {
    let request = Array(
      "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)".utf8)
    guard write(descriptor, request, request.count) == request.count else { throw BenchError("etcd is gone") }
  }

  /// Reads an answer, which must be that the put succeeded.
  func receive() throws {
    var answer: [UInt8] = []
    while true {
      let count = read(descriptor, &buffer, buffer.count)
      guard count > 0 else { throw BenchError("etcd is gone") }
      answer += buffer[..<count]
      let text = String(decoding: answer, as: UTF8.self)
      guard text.hasPrefix("HTTP/1.1 200") else { throw BenchError("etcd answers \(text.prefix(100))") }
      // The answer is one JSON object, which ends with its only double brace.
      if text.hasSuffix("}}") || text.hasSuffix("}}\n") { return }
    }
  }
}

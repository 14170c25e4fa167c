import Glibc

/// Clients of an HTTP server on the loopback, each with a connection of its own.
final class HTTPCallers {
  private let port: UInt16
  private var calls: [HTTPCall] = []

  init(port: UInt16) { self.port = port }

  private func open(_ number: Int) throws {
    while calls.count < number { calls.append(try HTTPCall(port: port)) }
  }

  /// Makes requests one after the other, and gives the milliseconds of each.
  func times(_ number: Int, _ next: () -> String) throws -> [Double] {
    try open(1)
    return try (0..<number).map { _ in
      let (request, start) = (next(), now())
      try calls[0].send(request)
      try calls[0].receive()
      return (now() - start) * 1000
    }
  }

  /// Keeps `window` requests in flight until all are answered.
  func rate(_ number: Int, inFlight window: Int, _ next: () -> String) throws -> Sample {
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
      guard poll(&descriptors, nfds_t(descriptors.count), 10_000) > 0 else { throw BenchError("no answer") }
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

/// A connection for one call at a time.
final class HTTPCall {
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
    guard isConnected else { throw BenchError("no connection to port \(port)") }
    var on: Int32 = 1
    setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &on, socklen_t(MemoryLayout<Int32>.size))
  }

  deinit { close(descriptor) }

  func send(_ text: String) throws {
    let request = Array(text.utf8)
    guard write(descriptor, request, request.count) == request.count else { throw BenchError("the server is gone") }
  }

  /// Reads an answer, which must be a success.
  func receive() throws {
    var answer: [UInt8] = []
    while true {
      let count = read(descriptor, &buffer, buffer.count)
      guard count > 0 else { throw BenchError("the server is gone") }
      answer += buffer[..<count]
      let text = String(decoding: answer, as: UTF8.self)
      guard text.hasPrefix("HTTP/1.1 200") else { throw BenchError("the server answers \(text.prefix(100))") }
      let parts = text.split(separator: "\r\n\r\n", maxSplits: 1)
      let length = text.lowercased().split(separator: "content-length: ").last?.prefix(while: \.isNumber)
      if parts.count == 2, parts[1].utf8.count == Int(length ?? "") { return }
    }
  }
}

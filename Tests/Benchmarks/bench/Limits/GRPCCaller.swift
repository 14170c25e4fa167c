import Glibc

/// Calls of gRPC on the loopback, all over one connection, as its clients make them. It has only as much of HTTP/2
/// (RFC 9113) as short requests and answers need.
final class GRPCCaller {
  struct Request {
    var path: String
    var message: [UInt8]
  }

  private enum Frame: UInt8 {
    case data = 0, headers = 1, reset = 3, settings = 4, ping = 6, goAway = 7, windowUpdate = 8
  }

  private let socket: HTTPCall
  private var buffer = [UInt8](repeating: 0, count: 1 << 16)
  private var (incoming, outgoing) = ([UInt8](), Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8))
  private var nextStream = 1
  /// How many bytes of data the server takes.
  private var room = 65_535
  /// The open streams that have brought a message. An error comes without one.
  private var answered: Set<Int> = []

  init(port: UInt16) throws {
    socket = try HTTPCall(port: port)
    add(.settings, [])
    // Room for the answers of any run.
    add(.windowUpdate, Self.bytes(1 << 30))
  }

  /// Makes requests one after the other, and gives the milliseconds of each.
  func times(_ number: Int, _ next: () -> Request) throws -> [Double] {
    try (0..<number).map { _ in try rate(1, inFlight: 1, next).seconds * 1000 }
  }

  /// Keeps `window` requests in flight until all are answered.
  func rate(_ number: Int, inFlight window: Int, _ next: () -> Request) throws -> Sample {
    let start = now()
    var (sent, done) = (0, 0)
    while done < number {
      while sent < min(number, done + window), room > 1024 {
        add(next())
        sent += 1
      }
      try flush()
      done += try receive()
    }
    return Sample(operations: Double(number), seconds: now() - start)
  }

  private func add(_ request: Request) {
    // HPACK's literal fields, which leave no state at either end.
    let fields = [
      (":method", "POST"), (":scheme", "http"), (":authority", "localhost"), (":path", request.path),
      ("content-type", "application/grpc"), ("te", "trailers"),
    ]
    var block: [UInt8] = []
    for (name, value) in fields {
      block.append(0)
      for text in [name, value] { block += [UInt8(text.utf8.count)] + text.utf8 }
    }
    let body = [0] + Self.bytes(request.message.count) + request.message
    add(.headers, flags: 4, stream: nextStream, block)
    add(.data, flags: 1, stream: nextStream, body)
    (nextStream, room) = (nextStream + 2, room - body.count)
  }

  private func add(_ frame: Frame, flags: UInt8 = 0, stream: Int = 0, _ payload: [UInt8]) {
    outgoing += Self.bytes(payload.count).dropFirst()
    outgoing += [frame.rawValue, flags] + Self.bytes(stream) + payload
  }

  private func flush() throws {
    guard outgoing.isEmpty || write(socket.descriptor, outgoing, outgoing.count) == outgoing.count else {
      throw BenchError("the server is gone")
    }
    outgoing.removeAll(keepingCapacity: true)
  }

  /// Reads what has arrived, and gives the number of calls that have ended, each of which must be a success.
  private func receive() throws -> Int {
    var ready = pollfd(fd: socket.descriptor, events: Int16(POLLIN), revents: 0)
    let count = poll(&ready, 1, 10_000) > 0 ? read(socket.descriptor, &buffer, buffer.count) : 0
    guard count > 0 else { throw BenchError("no answer") }
    incoming += buffer[..<count]
    var (rest, ended) = (incoming[...], 0)
    while rest.count >= 9, case let length = Self.number(rest.prefix(3)), rest.count >= 9 + length {
      let (start, payload) = (rest.startIndex, rest.dropFirst(9).prefix(length))
      let (isLast, stream) = (rest[start + 4] & 1 == 1, Self.number(rest[start + 5..<start + 9]))
      switch Frame(rawValue: rest[start + 3]) {
      case .data: answered.insert(stream)
      case .headers where isLast:
        guard answered.remove(stream) != nil else { throw BenchError("the server refuses a call") }
        ended += 1
      // In these two, the same flag marks an acknowledgement.
      case .settings where !isLast: add(.settings, flags: 1, [])
      case .ping where !isLast: add(.ping, flags: 1, Array(payload))
      case .windowUpdate where stream == 0: room += Self.number(payload)
      // A server that has answered before it saw the end of the request resets the stream, with the code for no error.
      case .reset where Self.number(payload) != 0, .goAway: throw BenchError("the server breaks off: \(Array(payload))")
      default: break
      }
      rest = rest.dropFirst(9 + length)
    }
    incoming = Array(rest)
    return ended
  }

  private static func bytes(_ number: Int) -> [UInt8] { withUnsafeBytes(of: UInt32(number).bigEndian) { Array($0) } }
  private static func number(_ bytes: ArraySlice<UInt8>) -> Int { bytes.reduce(0) { $0 << 8 | Int($1) } }
}

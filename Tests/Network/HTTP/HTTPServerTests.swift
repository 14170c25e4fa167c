import HTTP
import Synchronization
import TestSupport
import Testing
import Transport

/// The limits of connections, with times that a test can wait for.
@Suite(.timeLimit(.minutes(5))) struct HTTPServerTests {
  private static let loop = TransportLoop()

  /// Answers with the body of the request, later for `/later`, and never for `/never`.
  private final class Echo: HTTPService {
    let held = Mutex<[@Sendable () -> Void]>([])

    func respond(to exchange: HTTPExchange) {
      nonisolated(unsafe) let exchange = exchange
      let answer = { @Sendable in exchange.answer(HTTPResponse(.ok, body: exchange.request.body)) }
      exchange.request.target == "/later" ? held.withLock { $0.append(answer) } : answer()
    }

    func refusal(_ status: HTTPStatus, code: String, _ reason: String) -> HTTPResponse {
      HTTPResponse(status, body: Array(code.utf8))
    }

    /// Answers what was held back.
    func answerLater() {
      let answers = held.withLock { held in
        defer { held = [] }
        return held
      }
      HTTPServerTests.loop.execute { for answer in answers { answer() } }
    }
  }

  private func start(
    _ echo: any HTTPService = Echo(), _ change: (inout HTTPServerSettings) -> Void
  ) async throws -> (server: HTTPServer, port: Int) {
    var settings = HTTPServerSettings()
    // Longer than a test waits, so that only the limit under test ends a connection.
    (settings.requestMilliseconds, settings.idleMilliseconds) = (240_000, 240_000)
    change(&settings)
    let server = try await HTTPServer.start(
      on: Self.loop, endpoints: [.init(.tcp(host: "127.0.0.1", port: 0))], service: echo, settings: settings)
    guard case .tcp(_, let port) = server.address else { return (server, 0) }
    return (server, port)
  }

  @Test func stalledRequestEnds() async throws {
    let (server, port) = try await start { $0.requestMilliseconds = 50 }
    let client = try LoopbackSocket(port: port)
    client.write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nhalf")
    let answer = try #require(client.readToEnd())
    #expect(answer.hasPrefix("HTTP/1.1 408 "))
    #expect(answer.hasSuffix("TIMEOUT"))
    await server.drain(timeoutMilliseconds: 0)
  }

  /// Counts the bytes of a body, and then promises four of its own. For `/half` it sends two.
  private final class Counter: HTTPTransferService {
    func work(for head: HTTPRequest) -> (@Sendable (HTTPTransfer) -> Void)? {
      { transfer in
        var count = 0
        guard (try? transfer.read { count += $0.count }) != nil else { return }
        try? transfer.begin(HTTPResponse(.ok, ["Count": "\(count)"]), byteCount: 4)
        try? transfer.write(Array("done".utf8).prefix(head.target == "/half" ? 2 : 4))
      }
    }

    func respond(to exchange: HTTPExchange) { exchange.answer(HTTPResponse(.notFound)) }
    func refusal(_ status: HTTPStatus, code: String, _ reason: String) -> HTTPResponse { HTTPResponse(status) }
  }

  @Test func transfersHaveAnySizeAndKeepTheirConnection() async throws {
    let (server, port) = try await start(Counter()) { $0.bodyByteCount = 10 }
    let client = try LoopbackSocket(port: port)
    client.write(
      "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 5000000\r\n\r\n" + String(repeating: "x", count: 5_000_000))
    client.write("GET / HTTP/1.1\r\nHost: a\r\n\r\nGET /half HTTP/1.1\r\nHost: a\r\n\r\n")
    let answers = try #require(client.readToEnd()).split(separator: "HTTP/1.1 200 OK")
    #expect(answers.map { $0.split(separator: "\r\n").first } == ["Count: 5000000", "Count: 0", "Count: 0"])
    #expect(answers.map { $0.split(separator: "\r\n").last } == ["done", "done", "do"], "half an answer ends it")
    await server.drain(timeoutMilliseconds: 0)
  }

  @Test func silentTransferEnds() async throws {
    let (server, port) = try await start(Counter()) { $0.requestMilliseconds = 50 }
    let client = try LoopbackSocket(port: port)
    client.write("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nhalf")
    #expect(client.readToEnd() == "")
    await server.drain(timeoutMilliseconds: 0)
  }

  @Test func idleConnectionEnds() async throws {
    let (server, port) = try await start { $0.idleMilliseconds = 50 }
    #expect(try LoopbackSocket(port: port).readToEnd() == "")
    try eventually("a request that is in time") {
      let client = try LoopbackSocket(port: port)
      client.write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\necho")
      return try #require(client.readToEnd()).hasSuffix("\r\n\r\necho")
    }
    await server.drain(timeoutMilliseconds: 0)
  }

  /// Neither the time limits nor the end of the server cut off an answer.
  @Test func owedAnswerArrives() async throws {
    let echo = Echo()
    let (server, port) = try await start(echo) {
      $0.requestMilliseconds = 20
      $0.idleMilliseconds = 20
      $0.stallMilliseconds = 20
    }
    var client: LoopbackSocket?
    try eventually("a request that is in time") {
      let next = try LoopbackSocket(port: port)
      client = next
      next.write("POST /later HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\necho")
      // As `nc -N` does.
      next.endInput()
      try eventually("the request is held or refused") { next.hasServerEnded || !echo.held.withLock(\.isEmpty) }
      return !echo.held.withLock(\.isEmpty)
    }
    async let drained: Void = server.drain(timeoutMilliseconds: 240_000)
    try await Task.sleep(for: .milliseconds(100))
    echo.answerLater()
    #expect(client?.readToEnd()?.hasSuffix("\r\n\r\necho") == true)
    await drained
  }

  /// The event loop starts a connection one turn after it has accepted it. The end of the server, or a time limit, can
  /// come in between.
  @Test(arguments: [0, 240_000]) func serverEndsWhileClientsConnect(idleMilliseconds: Int64) async throws {
    for _ in 0..<25 {
      let (server, port) = try await start { $0.idleMilliseconds = idleMilliseconds }
      let clients = try (0..<4).map { _ in try LoopbackSocket(port: port) }
      await server.drain(timeoutMilliseconds: 0)
      for client in clients { #expect(client.readToEnd() == "") }
    }
  }

  @Test func furtherConnectionsEndAfterOneAnswer() async throws {
    let (server, port) = try await start { $0.connectionCount = 1 }
    let first = try LoopbackSocket(port: port)
    first.write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\n")
    let second = try LoopbackSocket(port: port)
    second.write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\ny")
    #expect(second.readToEnd()?.hasSuffix("y") == true)
    first.write("x")
    first.endInput()
    #expect(first.readToEnd()?.hasSuffix("x") == true)
    await server.drain(timeoutMilliseconds: 0)
  }

  @Test func bodiesOfAllRequestsAreLimited() async throws {
    let (server, port) = try await start { $0.allBodiesByteCount = 5 }
    for body in ["12345", "123456", "12345"] {
      let client = try LoopbackSocket(port: port)
      client.write(
        "POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)")
      let answer = try #require(client.readToEnd())
      #expect(answer.hasSuffix(body.utf8.count > 5 ? "BUSY" : body))
    }
    await server.drain(timeoutMilliseconds: 0)
  }
}

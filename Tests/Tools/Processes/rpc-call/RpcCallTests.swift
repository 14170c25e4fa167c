import CompactEncoding
import HypercoreCrypto
import JSON
import TestSupport
import Testing

@Suite struct RpcCallTests {
  private static let key = Fixed32(Array(repeating: 0x17, count: 32))!

  /// Entries as lines for a batch.
  private func entries(_ range: Range<Int>) -> String {
    range.map { "{\"name\":\"model \($0)\",\"driveKey\":\"\(Self.key)\",\"type\":\"text\"}\n" }.joined()
  }

  // MARK: One call

  private static let statuses: [(arguments: [String], status: Int32, message: String)] = [
    (["nothing"], 4, "UNKNOWN_METHOD"), (["fail"], 4, "fail: no (E_NO), here"),
    (["not-writable"], 5, "Not writable"), (["--response", "@registry/status", "echo"], 4, "cannot be read"),
    (["--request", "raw", "put-entry", "\"00\""], 4, "DECODE_ERROR"),
  ]

  @Test func exitStatusesFollowTheTable() throws {
    let server = try RpcServer()
    for (arguments, status, message) in Self.statuses {
      let result = try rpcCall(["--server", server.name] + arguments)
      #expect(result.status == status, "\(arguments): \(result.messages)")
      #expect(result.messages.hasPrefix("rpc-call: error: ") && result.messages.contains(message), "\(result.messages)")
      #expect(result.output.isEmpty)
    }
  }

  /// A JavaScript node ends the older of two connections with one key.
  @Test func aServerThatHangsUpIsNotTakenForDown() throws {
    let server = try RpcServer("die=0")
    let identity = server.folder.file("identity")
    try #require(try rpcCall(["--make-identity", identity]).status == 0)
    let result = try server.call("--identity", identity, "--retries", "0", "echo")
    #expect(
      result.status == 3 && result.messages.contains("each concurrent caller its own --identity"), "\(result.messages)")
    #expect(!result.messages.contains("check that the server is running"))
  }

  @Test func bytesPassUnchanged() throws {
    let server = try RpcServer()
    var generator = SeededGenerator(seed: 5)
    for count in [0, 1, 1000, 1 << 20] {
      let bytes = generator.bytes(count)
      let result = try rpcCall(["--server", server.name, "--raw", "echo"], input: bytes)
      #expect(result.status == 0 && result.output == bytes)
    }
    #expect(try server.call("echo", "{\"value\":\"00ff\"}").text == "{\"value\":\"00ff\"}\n")
    #expect(try server.call("echo").text == "")
  }

  // MARK: Batches

  @Test func batchAnswersInOrder() throws {
    let server = try RpcServer(port: true)
    let put = try server.call("--batch", "put-entry", input: entries(0..<3000))
    #expect(put.status == 0 && put.lines == (0..<3000).map { "{\"ok\":true,\"name\":\"model \($0)\"}" })
    // The output of a batch is valid input for another one.
    let got = try server.call("get-entry", "-", input: put.text + "\n \n{\"name\":\"none\"}")
    #expect(got.status == 1 && got.lines.count == 3001)
    for (number, line) in got.lines.prefix(3000).enumerated() {
      let json = try JSON(parsing: line)
      #expect(json["ok"] == true && json["name"]?.string == "model \(number)")
      #expect(json["driveKey"]?.string == KeyIdentifier.encode(Self.key))
    }
    #expect(got.lines.last == "{\"ok\":false,\"name\":\"none\",\"error\":\"not found\",\"code\":\"NOT_FOUND\"}")
    #expect(try server.call("--batch", "put-entry").status == 0)
    #expect(
      try server.call("--batch", "fail", input: "{\"value\":\"00\"}\n").text
        == "{\"ok\":false,\"error\":\"no\",\"code\":\"E_NO\",\"context\":\"here\"}\n")
  }

  @Test func answersDoNotWaitForMoreInput() throws {
    let server = try RpcServer()
    let caller = try rpcCommand(["--server", server.name, "--batch", "put-entry"]).start()
    for number in 0..<3 {
      // The incomplete next line must not delay the answer.
      try caller.send(Array((String(entries(number..<number + 1).dropFirst(number == 0 ? 0 : 4)) + "{\"na").utf8))
      try caller.wait { output, _ in output.split(separator: "\n").count == number + 1 }
    }
    let result = try caller.finish()
    #expect(result.status == 2 && result.lines.count == 3)
    #expect(result.messages.contains("line 4 of standard input: invalid JSON at byte 4"))
  }

  // MARK: Several servers

  @Test func batchStaysWithOneServer() throws {
    let servers = try (1...3).map { try RpcServer("seed=\($0)") }
    let options = servers.flatMap { ["--server", $0.name] }
    var counts: Set<[Int]> = []
    for round in 1...60 where counts.count < 3 {
      #expect(try rpcCall(options + ["--batch", "put-entry"], input: Array(entries(0..<50).utf8)).status == 0)
      let lengths = try servers.map { try JSON(parsing: $0.call("status").output)["viewLength"]?.integer ?? -1 }
      // In each run, only one server gets entries.
      #expect(lengths.allSatisfy { $0 == 0 || $0 == 50 }, "round \(round)")
      counts.insert(lengths.map { Int($0) })
    }
    #expect(counts.count == 3, "the choice is random")
  }

  @Test func nextServerIsAskedAfterAFailure() throws {
    let live = try RpcServer()
    let port = try ReservedPort()
    defer { withExtendedLifetime(port) {} }
    let dead = "\(live.key)@\(port.address)"
    var texts: Set<String> = []
    for _ in 0..<60 where texts.count < 2 {
      let result = try rpcCall(["--server", dead, "--server", live.name, "status"])
      #expect(result.status == 0 && result.lines.count == 1)
      texts.insert(result.messages)
    }
    #expect(texts.contains("") && texts.contains { $0.contains("connection refused") }, "\(texts)")
    let environment = ["HYPERTOOLS_SERVER": "\(dead) , \(live.name)"]
    #expect(try rpcCall(["status"], environment: environment).status == 0)
    #expect(try rpcCall(["status"], environment: ["HYPERTOOLS_SERVER": "x"]).status == 2)
    #expect(try rpcCall(["status"]).status == 2)
  }

  @Test func batchContinuesWithTheNextServer() throws {
    let live = try RpcServer()
    for round in 1...40 {
      let dying = try RpcServer("seed=2", "die=1000")
      let result = try rpcCall(
        ["--server", dying.name, "--server", live.name, "--wait", "stored", "--batch", "put-entry"],
        input: Array(entries(0..<3000).utf8))
      #expect(result.status == 0, "\(result.messages)")
      let lines = try result.lines.map { try JSON(parsing: Array($0.utf8)) }
      #expect(lines.map { $0["name"]?.string } == (0..<3000).map { "model \($0)" })
      #expect(lines.allSatisfy { $0["ok"] == true })
      let hasFailedOver = result.messages.contains("rpc-call: warning: ")
      #expect(lines.contains { $0["repeated"] == true } == hasFailedOver)
      if hasFailedOver { return }
      #expect(round < 40, "the choice is random")
    }
  }

  @Test func nothingIsSentTwiceWithoutRetries() throws {
    let dying = try RpcServer("die=1000")
    let other = try RpcServer("seed=2")
    let result = try dying.call("--retries", "0", "--batch", "put-entry", input: entries(0..<3000))
    #expect(result.status == 3 && result.messages.contains("rpc-call: warning: "))
    let good = result.lines.prefix { $0.contains("\"ok\":true") }
    let rest = result.lines.dropFirst(good.count)
    #expect(!good.isEmpty && good.count <= 1000 && !rest.isEmpty)
    #expect(Array(good) == good.indices.map { "{\"ok\":true,\"name\":\"model \($0)\"}" })
    // The message says what was done, and how to continue.
    #expect(result.messages.contains("`tail -n +\(good.count + 1)` prints the remaining lines"), "\(result.messages)")
    for (number, line) in zip(good.count..., rest) {
      #expect(line.hasPrefix("{\"ok\":false,\"name\":\"model \(number)\"") && line.contains("CHANNEL_CLOSED"))
    }
    #expect(try JSON(parsing: other.call("status").output)["viewLength"] == 0)
  }

  // MARK: Time

  @Test func callsTimeOut() throws {
    let server = try RpcServer()
    let one = try server.call("--timeout", "200ms", "silence")
    #expect(one.status == 3 && one.messages.contains("silence: no answer within 200ms"), "\(one.messages)")
    let lines = "{\"value\":\"01\"}\n{\"value\":\"02\"}\n"
    let batch = try server.call("--timeout", "200ms", "--batch", "silence", input: lines)
    #expect(batch.status == 3 && batch.lines.count == 2)
    #expect(batch.lines.allSatisfy { $0.contains("\"ok\":false") && $0.contains("TIMEOUT_EXCEEDED") })
    // When there are other servers, one attempt must not use up the whole time.
    let other = try RpcServer("seed=2")
    try eventually("an attempt that connects in time") {
      let both = try rpcCall(["--server", server.name, "--server", other.name, "--timeout", "800ms", "silence"])
      try #require(both.status == 3, "\(both.messages)")
      return both.messages.contains("no answer within 200 ms")
    }
  }

  @Test func pingReportsEveryServer() throws {
    let server = try RpcServer()
    let result = try server.call("--ping")
    #expect(result.status == 0 && result.text.hasPrefix("\(server.address): connected in "))
    let port = try ReservedPort()
    defer { withExtendedLifetime(port) {} }
    let dead = "\(server.key)@\(port.address)"
    let both = try rpcCall(["--server", dead, "--server", server.name, "--ping", "--json"])
    #expect(both.status == 3 && both.lines.count == 2)
    let reports = try both.lines.map { try JSON(parsing: $0) }
    #expect(reports[0]["ok"] == false && reports[0]["error"]?.string?.contains("connection refused") == true)
    #expect(reports[1]["ok"] == true && reports[1]["roundTripMilliseconds"]?.double ?? 0 > 0)
  }

  // MARK: Invalid peers

  @Test(arguments: [
    "silence", "a closed connection", "garbage", "half a handshake", "a long frame", "another protocol",
  ])
  func hostilePeersAreHandled(what: String) throws {
    var generator = SeededGenerator(seed: 7)
    let noise = generator.bytes(100_000)
    let listener = try Listener { connection in
      switch what {
      case "silence": while !Listener.read(connection).isEmpty {}
      case "a closed connection": break
      case "garbage":
        // The frame has the length of the second handshake message, so the caller must decrypt it.
        Listener.write(connection, [96, 0, 0] + noise)
        while !Listener.read(connection).isEmpty {}
      case "half a handshake":
        _ = Listener.read(connection)
        Listener.write(connection, [96, 0, 0] + noise.prefix(40))
        while !Listener.read(connection).isEmpty {}
      case "a long frame":
        Listener.write(connection, [0xff, 0xff, 0xff] + noise)
        while !Listener.read(connection).isEmpty {}
      default:
        Listener.write(connection, Array("HTTP/1.1 400 Bad Request\r\n\r\n".utf8))
        while !Listener.read(connection).isEmpty {}
      }
    }
    let name = "\(KeyIdentifier.encode(Self.key))@127.0.0.1:\(listener.port)"
    defer { withExtendedLifetime(listener) {} }
    let isTemporary = ["silence", "a closed connection", "half a handshake"].contains(what)
    for arguments in [["status"], ["--ping"], ["--retries", "0", "--batch", "put-entry"]] {
      // A caller whose time is over before it has begun to connect names no server.
      try eventually("\(arguments) names the server") {
        let result = try rpcCall(
          ["--server", name, "--timeout", isTemporary ? "200ms" : "100s"] + arguments, input: Array(entries(0..<3).utf8)
        )
        try #require(result.status == (isTemporary ? 3 : 4), "\(arguments): \(result.messages)")
        #expect(result.output.isEmpty)
        return result.messages.contains("127.0.0.1:\(listener.port)")
      }
    }
  }

  /// Data that was changed on the network is never accepted as an answer.
  @Test func changedBytesAreDetected() throws {
    let server = try RpcServer(port: true)
    #expect(try server.call("put-entry", String(entries(0..<1).dropLast())).status == 0)
    let expected = try server.call("get-entry", "{\"name\":\"model 0\"}").text
    var generator = SeededGenerator(seed: 29)
    var failures = 0
    for index in Swift.stride(from: 0, to: 300, by: 7) {
      let mask = UInt8.random(in: 1...255, using: &generator)
      let proxy = try Listener.proxy(to: server.port, changing: index, by: mask)
      let result = try rpcCall([
        "--server", "\(server.key)@127.0.0.1:\(proxy.port)", "--retries", "0", "--timeout", "300ms", "get-entry",
        "{\"name\":\"model 0\"}",
      ])
      if result.status == 0 {
        #expect(result.text == expected, "byte \(index)")
      } else {
        failures += 1
        #expect([3, 4].contains(result.status) && result.output.isEmpty, "byte \(index): \(result.messages)")
      }
    }
    #expect(failures > 20)
  }
}

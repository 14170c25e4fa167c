import Glibc
import HypercoreCrypto
import JSON
import TestSupport
import Testing
import Transport

/// `rpc-serve --http`, asked over real connections. What each request means is tested in `RegistryHTTPTests`.
@Suite(.timeLimit(.minutes(5))) struct HTTPTests {
  private static let token = "0123456789abcdef"
  private static let drive = KeyIdentifier.encode(Blake2b.hash([1]))
  private static let entry = "{\"driveKey\":\"\(drive)\",\"type\":\"text\",\"owner\":\"zoë\"}"
  private static let authorization = ["Authorization": "Bearer \(token)"]

  /// A server on loopback ports, with one token that may write. Most requests here have no token, so it is public.
  private func server(_ store: Store? = nil, _ arguments: [String] = []) throws -> Server {
    let store = try store ?? .withRegistry("--public")
    let tokens = try store.folder.write("tokens", Array("write \(Self.token) test\n".utf8))
    chmod(tokens, 0o600)
    return try Server(store, ["--http", "127.0.0.1:0", "--http-tokens", tokens] + arguments)
  }

  @Test func entriesAreThoseOfOtherTools() async throws {
    let server = try server()
    let client = try WebClient(server.web())
    let put = try client.send("PUT", "/entries/a/mod%C3%A8le", Self.authorization, Self.entry)
    #expect(put.status == 201)
    let call = try rpcCall(["--server", server.name, "get-entry", "{\"name\":\"a/modèle\"}"])
    #expect(try client.send("GET", "/entries/a%2Fmod%c3%a8le").text == call.text)
    let list = try rpcCall(["--server", server.name, "list-entries", "{}"])
    #expect(try client.send("GET", "/entries").text == list.text)
    // The connection stays, and `HEAD` tells the size of what it leaves out.
    let head = try client.send("HEAD", "/entries")
    #expect(head.fields["content-length"] == "\(list.output.count)")
    #expect(try client.send("PUT", "/entries/b", [:], Self.entry).status == 401)
    #expect(try client.send("GET", "/nothing").status == 404)
    let metrics = try client.send("GET", "/metrics").text
    #expect(metrics.contains("hypertools_calls_total{method=\"get-entry\",code=\"OK\"} 2\n"))
    try eventually("the entry is signed") {
      try client.send("GET", "/metrics").text.contains("hypertools_time_to_sign_seconds_count 1\n")
    }
    try await server.expectSound()
  }

  @Test func manyRequestsCanArriveAtOnce() throws {
    let server = try server()
    let client = try WebClient(server.web())
    client.write(String(repeating: "GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n", count: 2_000))
    for _ in 0..<2_000 { #expect(try client.answer().text == "{\"status\":\"ok\"}\n") }
    try server.stop()
  }

  @Test func changesArriveAsTheyHappen() async throws {
    let server = try server()
    let stream = try WebClient(server.web())
    stream.write("GET /changes HTTP/1.1\r\nHost: localhost\r\n\r\n")
    #expect(try stream.head().fields["content-type"] == "text/event-stream")
    _ = try stream.read(until: "id: ")
    let writer = try WebClient(server.web())
    _ = try writer.send("PUT", "/entries/one", Self.authorization, Self.entry)
    let event = try stream.read(until: "\"name\":\"one\"")
    #expect(event.contains("data: {\"seq\":"))
    let id = event.split(whereSeparator: \.isNewline).last { $0.hasPrefix("id: ") }.map { String($0.dropFirst(4)) }
    _ = try writer.send("PUT", "/entries/two", Self.authorization, Self.entry)
    let later = try WebClient(server.web())
    later.write("GET /changes HTTP/1.1\r\nHost: localhost\r\nLast-Event-ID: \(try #require(id))\r\n\r\n")
    _ = try later.head()
    #expect(try !later.read(until: "\"name\":\"two\"").contains("\"one\""))
    // The streams do not keep the server from ending.
    try server.stop()
    #expect(stream.waitForEnd())
  }

  @Test func brokenRequestsAreAnswered() throws {
    let server = try server()
    func answer(_ text: String) throws -> WebClient.Answer {
      let client = try WebClient(server.web())
      client.write(text)
      let answer = try client.answer()
      #expect(answer.json["error"]?.string?.isEmpty == false)
      #expect(client.waitForEnd())
      return answer
    }
    #expect(try answer("no request\r\n\r\n").status == 400)
    #expect(try answer("GET / HTTP/1.1\r\nX: \(String(repeating: "x", count: 40_000))\r\n\r\n").status == 431)
    #expect(try answer("PUT /entries/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5000000\r\n\r\nx").status == 413)
    let chunk = "80000\r\n\(String(repeating: "x", count: 0x80000))\r\n"
    let chunks = String(repeating: chunk, count: 9)
    #expect(
      try answer("PUT /entries/a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks).status
        == 413)
    try server.stop()
  }

  @Test func clientsThatAskFirstMaySend() throws {
    let server = try server()
    let client = try WebClient(server.web())
    client.write(
      "PUT /entries/a HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer \(Self.token)\r\n"
        + "Expect: 100-continue\r\nContent-Length: \(Self.entry.utf8.count)\r\n\r\n")
    #expect(try client.head().status == 100)
    client.write(Self.entry)
    #expect(try client.answer().status == 201)
    try server.stop()
  }

  /// An entry of nearly 1 MiB, each byte of which takes six in JSON.
  @Test func largestEntryFits() throws {
    let server = try server()
    let client = try WebClient(server.web())
    let description = String(repeating: "\\u0001", count: 690_000)
    let body = "{\"driveKey\":\"\(Self.drive)\",\"type\":\"text\",\"description\":\"\(description)\"}"
    #expect(try client.send("PUT", "/entries/a", Self.authorization, body).status == 201)
    #expect(try client.send("GET", "/entries/a").body.count > 4_000_000)
    try server.stop()
  }

  /// The line of the HTTP server comes first, since scripts take the last one for the address of the node.
  @Test func addressComesBeforeThatOfTheNode() throws {
    let server = try server(nil, ["--listen", "127.0.0.1:0", "--json"])
    let events = String(decoding: server.process.errors, as: UTF8.self).split(separator: "\n").compactMap {
      try? JSON(parsing: $0)
    }
    #expect(events.compactMap { $0["event"]?.string }.prefix(2) == ["http", "listening"])
    #expect(events.first?["address"]?.string?.hasPrefix("http://127.0.0.1:") == true)
    try server.stop()
  }

  @Test func callsWaitForOtherProcesses() throws {
    let server = try server()
    let other = try WriteLockTests.Writer(server.store)
    let writer = try WebClient(server.web())
    let length = Self.entry.utf8.count
    writer.write(
      "PUT /entries/a HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer \(Self.token)\r\n"
        + "Content-Length: \(length)\r\n\r\n\(Self.entry)")
    // Reading goes on meanwhile.
    for _ in 0..<3 { #expect(try server.get("/entries").status == 200) }
    try other.finish()
    #expect(try writer.answer().status == 201)
    try server.stop()
  }

  @Test(arguments: [true, false]) func filesAreListedOnlyOfSharedDrives(isShared: Bool) throws {
    let store = try Store.withRegistry("--public")
    let server = try server(store, isShared ? ["--drives"] : [])
    let key = try #require(store.drive("create", "drive").lines.first)
    _ = try store.shell("echo one | hc-drive put drive a; hc-drive ln drive a b")
    #expect(try server.get("/drives/\(key)").json["code"] == "NO_SUCH_DRIVE")
    for drive in [key, Self.drive] {
      let entry = #"{"driveKey":"\#(drive)","type":"text"}"#
      #expect(try WebClient(server.web()).send("PUT", "/entries/\(drive)", Self.authorization, entry).status == 201)
    }
    #expect(try server.get("/drives/\(Self.drive)").status == 404)
    let pages = try ["limit=1", "after=/a"].map { try server.get("/drives/\(key)?\($0)") }
    if isShared {
      #expect(pages[0].json.text() == #"{"version":3,"files":[{"path":"/a","size":4}],"next":"/a"}"#)
      #expect(pages[1].json.text() == #"{"version":3,"files":[{"path":"/b","link":"a"}]}"#)
    } else {
      #expect(pages.allSatisfy { $0.status == 404 && $0.text.contains("--drives") })
    }
    try server.stop()
  }

  @Test func nodesTellEachOtherWhatTheyWaitFor() throws {
    let (founder, store) = (try Store.withRegistry("--public"), Store())
    let first = try server(founder)
    let base = try #require(JSON(parsing: founder.admin("status", "--json").output)["baseKey"]?.string)
    #expect(try store.run("registry-admin", ["init", "--bootstrap", base]).status == 0)
    let second = try server(store, ["--peer", first.name])
    func answer(at server: Server) throws -> String? {
      var peer: JSON?
      try eventually("the answer of a peer") {
        peer = try server.get("/peers").json["peers"]?.array?.first
        return peer != nil
      }
      return peer?["rpcKey"]?.string
    }
    #expect(try answer(at: first) == KeyIdentifier.encode(second.key))
    #expect(try answer(at: second) == KeyIdentifier.encode(first.key))
    second.process.suspend()
    for _ in 0..<2 { #expect(try first.get("/peers").json["peers"] == []) }
    second.process.signal(SIGCONT)
    #expect(try answer(at: first) == KeyIdentifier.encode(second.key))
    try second.stop()
    try first.stop()
  }
}

import CompactEncoding
import JSON
import ProtomuxRPC
import Registry
import TestSupport
import Testing
import Transport

/// A node while another process writes to its store.
@Suite(.timeLimit(.minutes(5))) struct WriteLockTests {
  /// Another process in the middle of a transaction.
  final class Writer {
    private let process: RunningCommand

    init(_ store: Store) throws {
      process = try Command("sqlite3", ["-bail", store.database]).start()
      try process.send(Array(".timeout 100000\nBEGIN IMMEDIATE;\n.print begun\n".utf8))
      try process.wait { output, _ in output.contains("begun") }
    }

    func finish() throws { #expect(try process.finish(input: Array("COMMIT;\n".utf8)).status == 0) }
  }

  @Test func callersAreAnsweredWhileAWriteWaits() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store)
    let (client, other) = (try await server.client(), try await server.client())
    try await client.put(.named("before"))
    let list = try store.log("ls", "--json").lines.map { try JSON(parsing: $0) }
    let key = try #require(list.first?["key"]?.string)
    let writer = try Writer(store)
    // If these writes held up the other calls, they would fail before the other process ends.
    let first = client.begin("put-entry", Entry.named("late", description: "first").encoded())
    let second = other.begin("put-entry", Entry.named("other").encoded())
    for _ in 0..<5 {
      for client in [client, other] {
        #expect(try await client.get("before") != nil)
        #expect(try await client.get("late") == nil)
      }
      await #expect(throws: RPCError.unknownMethod("")) { try await client.call("", []) }
    }
    #expect(try await other.status().writable)
    // Peers can fetch stored blocks.
    let copy = Store()
    let fetched = try copy.log(
      "replicate", "--connect", server.name, "--identity", Tester.identity, "--timeout", "100s", key)
    #expect(fetched.status == 0, "\(fetched.messages)")
    // The writes of one caller stay in order.
    let third = client.begin("put-entry", Entry.named("late", description: "second").encoded())
    #expect(try await client.get("before") != nil)
    try writer.finish()
    for call in [first, second, third] { _ = try await call.value }
    #expect(try await client.get("late")?.description == "second")
    #expect(try await client.get("other") != nil)
    client.close()
    other.close()
    #expect(server.messages == [])
    try await server.expectSound()
  }

  @Test func writeThatWaitsTooLongFails() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store)
    let client = try await server.client()
    let writer = try Writer(store)
    do {
      _ = try await client.call("put-entry", Entry.named("a").encoded())
      Issue.record("written")
    } catch {
      #expect(error.cause?.code == "STORE_ERROR")
      #expect(error.cause?.message.contains("locked by another process for 10000 ms") == true)
    }
    try writer.finish()
    try await client.put(.named("b"))
    #expect(try await client.get("a") == nil)
    client.close()
    try await server.expectSound()
  }
}

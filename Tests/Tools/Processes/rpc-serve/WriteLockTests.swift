import CompactEncoding
import Glibc
import JSON
import ProtomuxRPC
import Registry
import TestSupport
import Testing
import Transport

/// A node while another process writes to its store.
@Suite(.timeLimit(.minutes(3))) struct WriteLockTests {
  /// Another process in the middle of a transaction.
  final class Writer {
    private let process: RunningCommand
    private let release: String

    init(_ store: Store) throws {
      release = store.folder.file("release")
      let begun = store.folder.file("begun")
      let wait = "touch '\(begun)'; while [ ! -e '\(release)' ]; do sleep 0.02; done"
      process = try Command("sqlite3", [store.database, "BEGIN IMMEDIATE", ".shell \(wait)", "COMMIT"]).start()
      while access(begun, F_OK) != 0 { usleep(2_000) }
      unlink(begun)
    }

    func finish() throws {
      _ = try Command("touch", [release]).run()
      #expect(try process.finish().status == 0)
      unlink(release)
    }
  }

  @Test func callersAreAnsweredWhileAWriteWaits() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store)
    let (client, other) = (try await server.client(), try await server.client())
    try await client.put(.named("before"))
    let writer = try Writer(store)
    async let first: Void = client.put(.named("late", description: "first"))
    async let second: Void = other.put(.named("other"))
    // An answer takes milliseconds, while a write must wait for the other process.
    func ask(_ client: RPCClient, _ method: String, _ value: [UInt8] = []) async throws -> [UInt8] {
      try await client.call(method, value, timeoutMilliseconds: 3_000)
    }
    func isThere(_ name: String, for client: RPCClient) async throws -> Bool {
      try EntryResult(decoding: try await ask(client, "get-entry", EntryName(name).encoded())).entry != nil
    }
    for _ in 0..<20 {
      for client in [client, other] {
        #expect(try await isThere("before", for: client))
        #expect(try await !isThere("late", for: client))
      }
      await #expect(throws: RPCError.unknownMethod("")) { try await ask(client, "") }
    }
    #expect(try Status(decoding: try await ask(other, "status")).writable)
    // Peers can fetch stored blocks.
    let copy = Store()
    let list = try store.log("ls", "--json").lines.map { try JSON(parsing: $0) }
    let key = try #require(list.first?["key"]?.string)
    let fetched = try copy.run("hc-log", ["replicate", "--connect", server.name, "--timeout", "5s", key])
    #expect(fetched.status == 0, "\(fetched.messages)")
    // The writes of one caller stay in order.
    async let third: Void = client.put(.named("late", description: "second"))
    #expect(try await client.get("before") != nil)
    try writer.finish()
    try await first
    try await second
    try await third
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
      _ = try await client.call("put-entry", Entry.named("a").encoded(), timeoutMilliseconds: 30_000)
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

import CompactEncoding
import Glibc
import HypercoreCrypto
import JSON
import ProtomuxRPC
import Registry
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(5))) struct RpcServeTests {
  private static func keyPair(_ byte: UInt8) -> KeyPair { KeyPair(seed: Fixed32([UInt8](repeating: byte, count: 32))!) }
  private let alice = keyPair(1)
  private let root = keyPair(2)

  private func name(_ pair: KeyPair) -> String { KeyIdentifier.encode(pair.publicKey) }

  @Test func writtenEntriesAreReadableOnEveryAddress() async throws {
    let store = try Store.withRegistry()
    let socket = store.folder.file("socket")
    let server = try Server(store, ["--listen", "127.0.0.1:0", "--listen", "unix:\(socket)"])
    #expect(server.addresses.count == 2)
    let tcp = try await server.client()
    let unix = try await server.client(at: 1)
    try await tcp.put(.named("first"))
    try await unix.put(.named("second"))
    #expect(try await unix.get("first") == .named("first"))
    #expect(try await tcp.get("second") == .named("second"))
    #expect(try await tcp.get("third") == nil)
    let byDrive = try await tcp.call("get-entry-by-drive-key", DriveKey(Entry.named("second").driveKey).encoded())
    #expect(try EntryResult(decoding: byDrive).entry?.name == "second")
    let list = try await tcp.call("list-entries", ListRequest(owner: "somebody").encoded())
    #expect(try ListResponse(decoding: list).entries.map(\.name) == ["first", "second"])
    _ = try await unix.call("delete-entry", EntryName("first").encoded())
    #expect(try await tcp.get("first") == nil)
    let status = try await tcp.status()
    #expect(status.peers == 2 && status.writable && status.isIndexer && status.signedLength == status.viewLength)
    #expect(status.software?.hasPrefix("hypertools ") == true)
    tcp.close()
    unix.close()
    try await server.expectSound()
    #expect(server.messages == [])
    #expect(access(socket, F_OK) != 0)
    // After a restart, the server has the same key, since it comes from the store.
    let again = try Server(store)
    #expect(again.key == server.key)
    #expect(try await again.client().get("second") == .named("second"))
    try again.stop()
  }

  @Test func rightsDependOnTheProvenKey() async throws {
    let store = try Store.withRegistry("--public")
    let server = try Server(store, ["--allow-write", name(alice), "--admin", name(root)])
    let stranger = try await server.client(.random())
    let writer = try await server.client(alice)
    let administrator = try await server.client(root)
    let joiner = WriterKey(RpcServeTests.keyPair(9).publicKey).encoded()
    await expectRefusal("NOT_AUTHORIZED") { try await stranger.put(.named("a")) }
    await expectRefusal("NOT_AUTHORIZED") { _ = try await stranger.call("add-writer", joiner) }
    await expectRefusal("NOT_AUTHORIZED") { _ = try await writer.call("add-writer", joiner) }
    try await writer.put(.named("b"))
    try await administrator.put(.named("c"))
    _ = try await administrator.call("add-writer", joiner)
    #expect(try await stranger.get("a") == nil)
    #expect(try await stranger.get("b") != nil)
    #expect(try await stranger.status().writers?.count == 2)
    try await server.expectSound()
  }

  @Test func aWriterIsNoAdministrator() async throws {
    let server = try Server(try Store.withRegistry())
    let client = try await server.client()
    await expectRefusal("NOT_AUTHORIZED") {
      _ = try await client.call("add-writer", WriterKey(alice.publicKey).encoded())
    }
    await expectRefusal("NOT_AUTHORIZED") {
      _ = try await client.call("remove-writer", WriterKey(server.key).encoded())
    }
    try await server.expectSound()
  }

  private func expectRefusal(_ code: String, _ body: () async throws -> Void) async {
    do {
      try await body()
      Issue.record("not refused")
    } catch {
      #expect((error as? RPCError)?.code == .requestError)
      #expect((error as? RPCError)?.cause?.code == code)
    }
  }

  @Test func otherProcessesCanWriteMeanwhile() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store)
    let client = try await server.client()
    for byte in 10..<15 as Range<UInt8> {
      try await client.put(.named("entry \(byte)"))
      let result = try store.run("registry-admin", ["add-writer", name(RpcServeTests.keyPair(byte))])
      #expect(result.status == 0, "\(result.messages)")
      #expect(try await client.status().writers?.count == Int(byte) - 8)
    }
    #expect(try store.log("append", "events").status == 1)
    for byte in 10..<15 as Range<UInt8> { #expect(try await client.get("entry \(byte)") != nil) }
    try await server.expectSound()
    #expect(server.messages == [])
  }

  @Test func stateIsPrintedOnRequest() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store)
    let client = try await server.client()
    try await client.put(.named("a"))
    // The terminal was closed: a server goes on.
    server.process.signal(SIGHUP)
    server.process.signal(SIGUSR1)
    try await server.waitForMessage("waits for")
    let line = try #require(server.messages.first)
    #expect(line.hasPrefix("rpc-serve: 1 connection, 0 calls in progress; view of "))
    #expect(line.hasSuffix("waits for nothing: everything is indexed and signed"))
    client.close()
    try server.stop()
  }

  @Test func messagesCanBeJSON() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store, ["--json", "-v"])
    let client = try await server.client()
    _ = try await client.status()
    server.process.signal(SIGUSR1)
    try await server.waitForMessage("\"status\"")
    client.close()
    try await server.waitForMessage("\"closed\"")
    server.process.signal(SIGTERM)
    let result = try server.process.finish()
    #expect(result.status == 0)
    let events = try result.messages.split(separator: "\n").map { try JSON(parsing: $0) }
    #expect(events.map { $0["event"]?.string } == ["listening", "opened", "status", "closed"])
    #expect(events[1]["key"]?.string == Tester.key)
    #expect(events[2]["connections"] == 1)
    #expect(events[2]["viewLength"] == events[2]["signedLength"])
  }

  @Test func connectionsAreLoggedWhenVerbose() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store, ["-v"])
    let client = try await server.client()
    _ = try await client.status()
    client.close()
    try await server.waitForMessage("closed connection to")
    #expect(server.messages[0].hasPrefix("rpc-serve: opened connection to \(Tester.key) at 127.0.0.1:"))
    #expect(server.messages[1].hasPrefix("rpc-serve: closed connection to \(Tester.key): "))
    let time = #/20\d\d-\d\d-\d\dT[\d:]{8}\.\d{3}Z /#
    #expect(server.timedMessages.allSatisfy { $0.prefix(25).wholeMatch(of: time) != nil })
    try server.stop()
  }

  @Test func connectionsAreLimited() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store, ["--max-connections", "2"])
    let clients = [try await server.client(), try await server.client()]
    await #expect(throws: TransportError.self) { try await server.client() }
    for client in clients { #expect(try await client.status().writable) }
    clients[0].close()
    var next: RPCClient?
    try await eventually("room for a connection") {
      next = try? await server.client()
      return next != nil
    }
    #expect(try await next?.status().peers == 2)
    for client in [next, clients[1]] { client?.close() }
    try server.stop()
    // The message appears once, no matter how many connections were refused.
    #expect(server.messages.count == 1)
    #expect(server.messages[0].hasPrefix("rpc-serve: connection refused: too many connections"))
  }

  /// All entries that were acknowledged before the process was killed exist afterwards.
  @Test func acknowledgedEntriesSurviveAKill() async throws {
    let store = try Store.withRegistry()
    var expected: Set<String> = []
    for round in 0..<3 {
      let server = try Server(store)
      let client = try await server.client()
      for name in expected { #expect(try await client.get(name) == .named(name)) }
      let acknowledged = Acknowledged()
      let process = server.process.process
      // Each answer brings a new call, so the server has work when it is killed, however fast it is.
      @Sendable func put(_ number: Int) {
        let name = "\(round)-\(number)"
        client.call("put-entry", Entry.named(name).encoded(), timeoutMilliseconds: nil) { result in
          guard case .success = result else { return }
          acknowledged.add(name)
          if acknowledged.count == 50 + round * 300 { kill(process, SIGKILL) }
          put(number + 300)
        }
      }
      for number in 0..<300 { put(number) }
      #expect(try server.process.finish().status == 128 + SIGKILL)
      // After the connection has closed, no more acknowledgements can arrive.
      await #expect(throws: RPCError.self) { try await client.status() }
      expected.formUnion(acknowledged.names)
    }
    let server = try Server(store)
    let client = try await server.client()
    #expect(expected.count > 1000)
    for name in expected { #expect(try await client.get(name) == .named(name)) }
    client.close()
    try await server.expectSound()
  }

  @Test func manyClientsWorkInParallel() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store)
    try await withThrowingTaskGroup(of: Void.self) { group in
      for number in 0..<8 {
        let client = try await server.client()
        group.addTask {
          for item in 0..<50 {
            try await client.put(.named("\(number)-\(item)"))
            let found = try await client.get("\(number)-\(item)")
            #expect(found != nil)
          }
          client.close()
        }
      }
      try await group.waitForAll()
    }
    let client = try await server.client()
    let list = try ListResponse(decoding: try await client.call("list-entries", ListRequest(limit: 1000).encoded()))
    #expect(list.entries.count == 400)
    client.close()
    try await server.expectSound()
  }
}

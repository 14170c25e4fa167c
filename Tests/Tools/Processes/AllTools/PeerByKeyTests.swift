import ByteCoding
import Glibc
import HypercoreCrypto
import JSON
import Registry
import Synchronization
import TestSupport
import Testing
import Transport

/// Servers that are named by their keys alone, with private DHTs on loopback.
@Suite struct PeerByKeyTests {
  /// A key that no server has.
  private let nobody = KeyIdentifier.encode(KeyPair(seed: Fixed32()).publicKey)

  /// A server that others find by its key.
  private func server(_ store: Store, _ node: DHTProcess, _ arguments: String...) async throws -> Server {
    let server = try Server(store, ["--dht", node.address] + arguments)
    try await server.waitForMessage("listening \(KeyIdentifier.encode(server.key))\n")
    return server
  }

  private func name(_ server: Server) -> String { KeyIdentifier.encode(server.key) }

  private let entry = #"{"name":"a","type":"text","driveKey":"\#(String(repeating: "05", count: 32))"}"#

  @Test func callFindsTheServerHoweverTheDHTIsNamed() async throws {
    let node = try DHTProcess()
    let server = try await server(.withRegistry(), node)
    let put = try rpcCall(["--server", name(server), "--dht", node.address, "put-entry", entry])
    #expect(put.status == 0 && put.messages.isEmpty, "\(put.messages)")
    let folder = TemporaryDirectory()
    let file = try folder.write("config", Array("dht = \(node.address)\nserver = \(name(server))\n".utf8))
    for environment in [
      ["HYPERTOOLS_DHT": node.address, "HYPERTOOLS_SERVER": name(server)], ["HYPERTOOLS_CONFIG": file],
    ] {
      let got = try rpcCall(["get-entry", #"{"name":"a"}"#], environment: environment)
      #expect(got.status == 0 && got.text.hasPrefix(#"{"name":"a""#), "\(got.messages)")
    }
    let ping = try rpcCall(["--server", name(server), "--dht", node.address, "--ping", "--json"])
    let report = try JSON(parsing: ping.output)
    #expect(report["ok"]?.bool == true && report["path"]?.string == "this machine")
    #expect(report["address"]?.string?.hasPrefix("127.0.0.1:") == true)
    try server.stop()
    try node.stop()
  }

  @Test func restartedServerIsFoundAgain() async throws {
    let node = try DHTProcess()
    let store = try Store.withRegistry()
    let first = try await server(store, node)
    #expect(try rpcCall(["--server", name(first), "--dht", node.address, "put-entry", entry]).status == 0)
    // It has no time to take its announcement back.
    first.process.signal(SIGKILL)
    _ = try first.process.finish()
    let second = try await server(store, node)
    let got = try rpcCall(["--server", name(first), "--dht", node.address, "get-entry", #"{"name":"a"}"#])
    #expect(got.status == 0 && !got.output.isEmpty, "\(got.messages)")
    try second.stop()
    // A server takes its announcement back, but waits only a moment for the DHT.
    try await eventually("a farewell that is in time") {
      let gone = try rpcCall(["--server", name(first), "--dht", node.address, "--retries", "0", "status"])
      try #require(gone.status == 3, "\(gone.messages)")
      if gone.messages.contains("no server has announced this key") { return true }
      try await server(store, node).stop()
      return false
    }
    try node.stop()
  }

  @Test func eachReasonHasItsMessage() async throws {
    let node = try DHTProcess()
    let unknown = try rpcCall(["--server", nobody, "--dht", node.address, "--retries", "0", "status"])
    #expect(unknown.status == 3, "\(unknown.messages)")
    #expect(unknown.messages.contains("no server has announced this key") && unknown.messages.contains("hint: "))

    let server = try await server(.withRegistry(), node)
    server.process.suspend()
    try expectTimeout(["--server", name(server), "--dht", node.address], saying: "does not answer")

    node.process.suspend()
    try expectTimeout(["--server", nobody, "--dht", node.address], saying: "no DHT node answers")
    withExtendedLifetime(server) {}
  }

  /// The reason of a timeout is the step that the caller has reached, and on a busy machine that may be an early one.
  private func expectTimeout(_ arguments: [String], saying reason: String) throws {
    try eventually("the message: \(reason)") {
      let result = try rpcCall(arguments + ["--timeout", "300ms", "status"])
      try #require(result.status == 3, "\(result.messages)")
      return result.messages.contains(reason)
    }
  }

  /// A socket that no tool may send to.
  private func expectingSilence(_ body: (_ port: UInt16) async throws -> Void) async throws {
    let loop = TransportLoop()
    let socket = try DatagramSocket(on: loop, address: .init(host: IPv4Address(bits: 0x7f00_0001), port: 0))
    let count = Mutex(0)
    try await socket.start { .init(receive: { _, _ in count.withLock { $0 += 1 } }, advance: { nil }) }
    try await body(socket.address.port)
    await socket.close()
    #expect(count.withLock { $0 } == 0)
    await loop.shutdown()
  }

  @Test func serverWithAnAddressNeedsNoDHT() async throws {
    let server = try Server(.withRegistry())
    try await expectingSilence { port in
      let environment = ["HYPERTOOLS_DHT": "127.0.0.1:\(port)"]
      let result = try rpcCall(["--server", server.name, "status"], environment: environment)
      #expect(result.status == 0, "\(result.messages)")
    }
    try server.stop()
  }

  @Test func peersAndViewsAreFoundByTheirKeys() async throws {
    let node = try DHTProcess()
    let first = try Store.withRegistry("--public")
    let server = try await server(first, node)
    #expect(try rpcCall(["--server", name(server), "--dht", node.address, "put-entry", entry]).status == 0)
    let status = try JSON(parsing: first.run("registry-admin", ["status", "--json"]).output)
    let (base, view) = (try #require(status["baseKey"]?.string), try #require(status["viewKey"]?.string))

    let reader = Store()
    let found = try reader.run(
      "hdb-view",
      ["get", "--peer", name(server), "--dht", node.address, "--view", view, "a", "--json", "--timeout", "100s"])
    #expect(found.status == 0 && found.text.contains(#""name":"a""#), "\(found.messages)")

    // The view is announced at about the same time as the server's key.
    try eventually("the view is found by its topic") {
      try Store().run("hdb-view", ["get", "--dht", node.address, "--view", view, "a", "--json"]).output == found.output
    }

    #expect(try reader.run("registry-admin", ["init", "--bootstrap", base]).status == 0)
    let second = try await self.server(reader, node, "--peer", name(server))
    try await second.waitForMessage("peer \(name(server)): connected")
    try second.stop()
    let logs = Store()
    let copy = try logs.run(
      "hc-log", ["replicate", "--connect", name(server), "--dht", node.address, "--json", "--timeout", "100s", view])
    #expect(copy.status == 0, "\(copy.messages)")
    try server.stop()
    try node.stop()
  }

  /// With `--listen dht`, there is no port and no socket file that peers could know.
  @Test func keyIsTheOnlyWayToASideWithoutAddress() async throws {
    let node = try DHTProcess()
    let store = Store()
    #expect(try store.log("create", "log").status == 0)
    #expect(try store.log("append", "log", input: Array("one\n".utf8)).status == 0)
    let log = try JSON(parsing: store.log("ls", "--json").output)
    let key = try #require(log["key"]?.string)
    let listening = try store.command(
      "hc-log", ["replicate", "--live", "--listen", "dht", "--dht", node.address]
    ).start()
    try listening.wait { _, messages in messages.contains("listening ") && messages.hasSuffix("\n") }
    let name = String(decoding: listening.errors, as: UTF8.self).dropFirst("listening ".count).dropLast()
    #expect(!name.contains("@"))
    let copy = Store()
    let result = try copy.log("replicate", "--connect", String(name), "--dht", node.address, "--timeout", "100s", key)
    #expect(result.status == 0, "\(result.messages)")
    #expect(try copy.log("cat", key).text == "one\n")
    listening.signal(SIGTERM)
    _ = try listening.finish()

    let refused = try Store.withRegistry().run("rpc-serve", ["--listen", "dht"])
    #expect(refused.status == 2 && refused.messages.contains("HYPERTOOLS_DHT"), "\(refused.messages)")
    try node.stop()
  }

  /// Neither side names the other one: the log is enough.
  @Test func peersOfALogFindEachOther() async throws {
    let node = try DHTProcess()
    let (store, copy) = (Store(), Store())
    #expect(try store.log("create", "log").status == 0)
    #expect(try store.log("append", "log", input: Array("one\n".utf8)).status == 0)
    let key = try #require(JSON(parsing: store.log("ls", "--json").output)["key"]?.string)
    let replicate = ["replicate", "--dht", node.address]
    let nobody = try copy.run("hc-log", replicate + [key])
    #expect(nobody.status == 3 && nobody.messages.contains("no peer announces the log"), "\(nobody.messages)")

    let running = try store.command("hc-log", replicate + ["--live", "log"]).start()
    try running.wait { _, messages in messages.contains("listening ") }
    // The log is announced at about the same time as this side's key.
    try eventually("the log is found") { try copy.run("hc-log", replicate + [key]).status == 0 }
    #expect(try copy.log("cat", key).text == "one\n")

    let picky = try Store().run("hc-log", replicate + ["--allow", self.nobody, key])
    #expect(
      picky.status == 3
        && picky.messages.contains(
          "peers with these logs were found in the DHT, but --allow lists none of those peers"),
      "\(picky.messages)")

    let follower = try copy.command("hc-log", replicate + ["--live", key]).start()
    #expect(try store.log("append", "log", input: Array("two\n".utf8)).status == 0)
    let lines = try copy.command("hc-log", ["cat", "--follow", key]).start()
    try lines.wait { output, _ in output == "one\ntwo\n" }
    for process in [lines, follower, running] {
      process.signal(SIGTERM)
      _ = try process.finish()
    }

    let without = try copy.run("hc-log", ["replicate", key])
    #expect(without.status == 2 && without.messages.contains("--dht HOST:PORT"), "\(without.messages)")
    try node.stop()
  }

  @Test func serverThatWasCalledBeforeIsReachedWithAllBootstrapNodesDown() async throws {
    let first = try DHTProcess()
    let second = try DHTProcess("--dht", first.address)
    let server = try await server(.withRegistry(), second)
    let (cache, empty) = (TemporaryDirectory(), TemporaryDirectory())
    func call(_ folder: TemporaryDirectory, timeout: String) throws -> Int32 {
      let arguments = ["--server", name(server), "--dht", first.address, "--timeout", timeout, "status"]
      return try rpcCall(arguments, environment: ["XDG_CACHE_HOME": folder.path]).status
    }
    #expect(try call(cache, timeout: "100s") == 0)
    first.process.suspend()
    #expect(try call(cache, timeout: "100s") == 0)
    #expect(try call(empty, timeout: "300ms") == 3)
    first.process.signal(SIGCONT)
    try server.stop()
    for node in [first, second] { try node.stop() }
  }

  @Test func clientsAboveTheLimitAreCountedInTheStatus() async throws {
    let node = try DHTProcess()
    let server = try await server(.withRegistry(), node, "--max-connections", "1")
    let client = try await server.client()
    #expect(try await client.status().writable)
    #expect(
      try rpcCall(["--server", name(server), "--dht", node.address, "--retries", "0", "status"])
        .status == 3)
    try eventually("the count") {
      try JSON(parsing: server.store.admin("status", "--json").output)["turnedAway"] == 1
        && server.store.admin("status").text.contains("turned away")
    }
    client.close()
    try server.stop()
    try node.stop()
  }

  @Test func statusNamesEachWaitOfTheSearch() async throws {
    let node = try DHTProcess()
    let (founder, store) = (try Store.withRegistry(), Store())
    let base = try #require(JSON(parsing: founder.admin("status", "--json").output)["baseKey"]?.string)
    #expect(try store.admin("init", "--bootstrap", base).status == 0)
    func expectWait(_ text: String) throws {
      let server = try Server(store, ["--dht", node.address])
      try eventually(text) { try store.admin("status", "--json").text.contains(text) }
      try server.stop()
    }
    try expectWait("another node that announces this registry")
    let relay = try #require(DatagramSocket.Address(node.address))
    _ = try await announce(discoveryKey(of: KeyIdentifier.decode(base)), through: relay, dht: node.address)
    try expectWait("an answer from the nodes that announce this registry")
    node.process.suspend()
    try expectWait("no DHT node answers")
  }

  @Test func refusedKeyGetsNoAnswerAtAll() throws {
    let (node, store) = (try DHTProcess(), Store())
    #expect(try store.log("create", "log").status == 0)
    let server = try store.command(
      "hc-log", ["replicate", "--live", "--listen", "dht", "--dht", node.address, "--allow", nobody]
    ).start()
    try server.wait { _, messages in messages.contains("listening ") && messages.hasSuffix("\n") }
    let name = String(decoding: server.errors, as: UTF8.self).dropFirst("listening ".count).dropLast()
    try expectTimeout(["--server", String(name), "--dht", node.address], saying: "its server does not answer")
    server.signal(SIGTERM)
    _ = try server.finish()
    try node.stop()
  }
}

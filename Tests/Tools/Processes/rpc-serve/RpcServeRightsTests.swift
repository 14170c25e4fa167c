import CompactEncoding
import Glibc
import HypercoreCrypto
import ProtomuxRPC
import Registry
import TestSupport
import Testing
import Transport

/// The rights to write, to run commands and to read logs depend on the key of the peer and on how it is connected.
@Suite(.timeLimit(.minutes(3))) struct RpcServeRightsTests {
  private static let commands = ["--exec", "hello=echo hello"]

  /// Waits until a server that calls back has reported the results of both calls.
  private func answers(_ peer: RpcServer) throws -> [String] {
    try peer.process.wait { output, _ in output.split(separator: "\n").count == 3 }
    return String(decoding: peer.process.output, as: UTF8.self).split(separator: "\n").dropFirst().map(String.init)
      .sorted()
  }

  /// A node that accepts only local connections connects to a peer, and the peer calls back over this connection.
  @Test(arguments: [true, false])
  func peerOfAnOutgoingConnectionOnlyReads(port: Bool) async throws {
    let store = try Store.withRegistry()
    let peer = try RpcServer("ask=put-entry", "ask=hello", port: port)
    let server = try Server(store, Self.commands + ["--peer", peer.name])
    #expect(try answers(peer) == ["hello failed: NOT_AUTHORIZED", "put-entry failed: NOT_AUTHORIZED"])
    // Local callers keep their rights.
    let client = try await server.client()
    try await client.put(.named("here"))
    #expect(try await client.call("hello", []) == Array("hello\n".utf8))
    #expect(try await client.get("called back") == nil)
    client.close()
    try await server.expectSound()
  }

  @Test func allowedKeysKeepTheirRightsOnEveryConnection() async throws {
    let store = try Store.withRegistry()
    let peer = try RpcServer("ask=put-entry", "ask=hello")
    let server = try Server(store, Self.commands + ["--peer", peer.name, "--allow-write", peer.key])
    #expect(try answers(peer) == ["hello: hello", "put-entry: "])
    let client = try await server.client()
    #expect(try await client.get("called back") != nil)
    await #expect(throws: RPCError.self) { try await client.put(.named("stranger")) }
    client.close()
    try server.stop()
  }

  /// The command prefix with which this test can create a network: as root or in a user namespace; nil when it cannot.
  private static let network: String? = ["unshare -n", "unshare -Urn"].first { way in
    (try? Command("sh", ["-c", "\(way) ip link set lo up"]).run().status) == 0
  }

  /// The same with an address outside of the loopback network, as another machine has.
  @Test(.enabled(if: network != nil, "a network needs root or user name spaces, and ip"))
  func remotePeerOnlyReads() throws {
    let store = try Store.withRegistry()
    let result = try store.shell(
      """
      \(Self.network!) bash -c '
        ip link set lo up; ip address add 10.9.9.9/32 dev lo
        mkfifo ready
        rpc-test-server 10.9.9.9:0 ask=put-entry ask=hello >answers & peer=$!
        until [ -s answers ]; do sleep 0.05; done
        rpc-serve --listen 127.0.0.1:9737 --peer "$(head -n 1 answers)" --exec "hello=echo hello" --ready-fd 3 \
          2>log 3>ready & node=$!
        read line <ready
        until [ "$(wc -l <answers)" = 3 ]; do sleep 0.05; done
        tail -n +2 answers | sort
        rpc-call --server "$(sed -n "s/^listening //p" log)" --raw hello </dev/null
        kill $node; wait $node; kill $peer
      '
      """)
    #expect(
      result.text == "hello failed: NOT_AUTHORIZED\nput-entry failed: NOT_AUTHORIZED\nhello\n",
      "\(result.messages)")
  }

  // MARK: Logs

  /// Which of these logs a node sends to a reader with `hc-log replicate`.
  private func fetch(_ server: Server, _ keys: [String]) throws -> [String: Bool] {
    let peer = "\(KeyIdentifier.encode(server.key))@\(server.addresses[0])"
    var found: [String: Bool] = [:]
    for key in keys {
      let result = try ReplicateTests.connect(Store(), peer, key)
      found[key] = result.status == 0
      if result.status != 0 { #expect(result.status == 1 && result.messages.contains("no peer"), "\(result.messages)") }
    }
    return found
  }

  @Test func peersGetOnlyRegistryAndSharedLogs() async throws {
    let store = try Store.withRegistry()
    let keys = try ["notes", "diary", "all"].map { name in
      let key = try store.log("create", name).lines[0]
      _ = try store.log("append", name, input: Array("\(name)\n".utf8))
      return key
    }
    let server = try Server(store, ["--share", "diary"])
    let client = try await server.client()
    try await client.put(.named("a"))
    let status = try await client.status()
    client.close()
    let registry = [status.baseKey, status.viewKey].map { KeyIdentifier.encode($0) }
    #expect(
      try fetch(server, registry + keys)
        == [registry[0]: true, registry[1]: true, keys[0]: false, keys[1]: true, keys[2]: false])
    // A message tells the operator about the refused log, and how to share it.
    try await server.waitForMessage("--share \(keys[0])")
    #expect(server.messages.count == 2)
    try server.stop()
    let cases: [([String], [Bool])] = [
      ([], [false, false, false]), (["--share", keys[0], "--share", "/all"], [true, false, true]),
      (["--share", "all"], [true, true, true]),
    ]
    for (arguments, expected) in cases {
      let server = try Server(store, arguments)
      let found = try fetch(server, keys)
      #expect(keys.map { found[$0] } == expected, "\(arguments)")
      try server.stop()
    }
  }

  @Test func unknownLogsCannotBeShared() throws {
    let store = try Store.withRegistry()
    let missing = try store.run("rpc-serve", ["--share", "nothing", "--listen", "127.0.0.1:0"])
    #expect(missing.status == 1 && missing.messages.contains("no log is called nothing"))
    let alone = try Store().run("rpc-serve", ["--key-file", "key", "--exec", "a=cat", "--share", "all"])
    #expect(alone.status == 2 && alone.messages.contains("--share"))
  }
}

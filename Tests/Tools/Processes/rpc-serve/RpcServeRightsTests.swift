import CompactEncoding
import Glibc
import HypercoreCrypto
import ProtomuxRPC
import Registry
import TestSupport
import Testing
import Transport

/// The rights to write and to run commands depend on the key of the peer, however it is connected.
@Suite(.timeLimit(.minutes(5))) struct RpcServeRightsTests {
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
    // A caller with a permission is served.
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
    await #expect(throws: RPCError.self) { try await server.client(.random()).put(.named("stranger")) }
    client.close()
    try server.stop()
  }

  /// The command prefix with which this test can create a network: as root or in a user namespace; nil when it cannot.
  private static let network: String? = ["unshare -n", "unshare -Urn"].first { way in
    (try? Store().shell("\(way) ip link set lo up").status) == 0
  }

  /// The same with an address outside of the loopback network, as another machine has.
  @Test(.enabled(if: network != nil, "a network needs root or user name spaces, and ip"))
  func remotePeerOnlyReads() throws {
    let store = try Store.withRegistry()
    let result = try store.shell(
      """
      \(Self.network!) bash -c '
        ip link set lo up; ip address add 10.9.9.9/32 dev lo
        . "\(checkout)/Tests/Tools/functions"
        mkfifo ready
        "\(Command.tool("rpc-test-server"))" 10.9.9.9:0 ask=put-entry ask=hello >answers & peer=$!
        await has_lines 1 answers
        rpc-serve --listen 127.0.0.1:0 --peer "$(head -n 1 answers)" --exec "hello=echo hello" --ready-fd 3 \
          2>log 3>ready & node=$!
        read line <ready
        await has_lines 3 answers
        tail -n +2 answers | sort
        rpc-call --store store --timeout 100s --raw hello </dev/null
        kill $node; wait $node; kill $peer
      '
      """)
    #expect(
      result.text == "hello failed: NOT_AUTHORIZED\nput-entry failed: NOT_AUTHORIZED\nhello\n",
      "\(result.messages)")
  }
}

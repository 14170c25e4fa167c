import ByteCoding
import HypercoreCrypto
import ProtomuxRPC
import RegistryClient
package import Transport

/// The addresses and the shared secret of `--cluster`, and the probe by which its nodes find each other
/// (docs/reference/formats/members.md).
///
/// The caller of a probe proves the secret in the handshake, with a key derived from it. The node proves it with a
/// keyed hash of its reply and of its own key in that handshake, so nobody can pass on the reply of another node.
package struct NamedCluster: Sendable {
  /// What a probe has found at an address.
  package enum Finding: Equatable, Sendable {
    case node(ProbeReply)
    case otherSecret
    case unreachable(String)

    var reply: ProbeReply? { if case .node(let reply) = self { reply } else { nil } }
  }

  static let method = "cluster.probe"
  static let notListedText = "none of the addresses in --cluster reaches this node"
  private static let timeoutMilliseconds: UInt64 = 5_000

  /// Sorted, so that all nodes agree on the first.
  package let addresses: [TransportAddress]
  let secret: ClusterSecret
  /// A random number, by which this process recognizes its own replies.
  let process = Fixed32.random()

  package init(addresses: [TransportAddress], secret: ClusterSecret) {
    self.addresses = Set(addresses).sorted { "\($0)" < "\($1)" }
    self.secret = secret
  }

  /// The addresses in the form in which nodes compare them.
  var list: String { addresses.map { "\($0)" }.joined(separator: ",") }

  /// Where to listen unless the operator says so; nil if the nodes have different ports.
  package var listenAddress: TransportAddress? {
    let ports = Set(addresses.map { if case .tcp(_, let port) = $0 { port } else { 0 } })
    return ports.count == 1 ? ports.first.map { .tcp(host: "0.0.0.0", port: $0) } : nil
  }

  // MARK: Answering

  func isCaller(_ peer: Peer) -> Bool { peer.publicKey == secret.keys?.callerKey }

  /// Whether a call is a probe with the secret that the file has now.
  func isProbe(_ call: RPCCall) -> Bool {
    guard call.request.method == Self.method else { return false }
    secret.reload()
    return isCaller(call.peer)
  }

  func answer(as server: Fixed32, database: ProbeReply.Database?) -> RPCOutcome {
    let body = ProbeReply(process: process, list: list, database: database).encoded()
    return proof(of: body, from: server).map { .value($0.bytes + body) } ?? .failure(.unknownMethod(Self.method))
  }

  private func proof(of body: [UInt8], from server: Fixed32) -> Fixed32? {
    secret.keys.map { Blake2b.hash([server.bytes, body], key: $0.reply.bytes) }
  }

  // MARK: Asking

  func connections(with keys: ClusterSecret.Keys, on loop: TransportLoop) -> ConnectionPool {
    ConnectionPool(as: KeyPair(seed: keys.callerSeed), timeoutMilliseconds: Self.timeoutMilliseconds, on: loop)
  }

  /// Starts a probe, on the event loop. Each has a new connection, since a name may lead elsewhere the next time.
  ///
  /// - Parameter own: the caller's address, which the node then probes in turn.
  /// - Returns: a function that gives the finding once it is there.
  func probe(_ address: TransportAddress, from own: TransportAddress?, _ pool: ConnectionPool) -> () -> Finding? {
    let line = pool.line(to: PeerAddress(publicKey: Fixed32(), address: address), acceptsAnyKey: true)
    let request = own.map { Array("\($0)".utf8) } ?? []
    let result = line.call(Self.method, request, timeoutMilliseconds: Self.timeoutMilliseconds)
    var finding: Finding?
    return {
      guard finding == nil, let result = result() else { return finding }
      finding = self.finding(in: result, on: line)
      pool.discard(line)
      return finding
    }
  }

  private func finding(in result: Result<[UInt8], RPCError>, on line: NodeConnection) -> Finding {
    switch (result, line.state) {
    case (.success(let bytes), _):
      guard let given = Fixed32(Array(bytes.prefix(32))), case let body = Array(bytes[32...]),
        let expected = proof(of: body, from: line.server.publicKey), constantTimeEqual(given, expected),
        let reply = try? ProbeReply(decoding: body)
      else { return .otherSecret }
      return .node(reply)
    case (_, .unreachable(.connectFailed(_, let reason))): return .unreachable(reason)
    case (_, .unreachable(let reason)), (_, .ended(let reason)): return .unreachable("\(reason)")
    case (.failure(let error), _): return error.kind == .unavailable ? .unreachable(error.message) : .otherSecret
    }
  }
}

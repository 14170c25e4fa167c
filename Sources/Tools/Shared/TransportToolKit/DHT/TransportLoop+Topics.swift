public import ByteCoding
import HypercoreCrypto
public import ToolKit
public import Transport

extension TransportLoop {
  /// Finds the peers that announce a log in the DHT. Of a registry, the log is its first writer's or its view.
  ///
  /// - Parameter option: names a peer instead.
  /// - Throws: a usage error when no DHT is chosen, a temporary one when nobody announces the log.
  public func peers(
    of log: Fixed32, in options: DHTOptions, timeoutMilliseconds: UInt64, option: String = "--peer"
  ) throws(ToolError) -> [ServerArgument] {
    let peers = try announcers(of: log, in: options, timeoutMilliseconds: timeoutMilliseconds)
    guard peers.isEmpty else { return peers }
    throw ToolError(
      .temporary, "no peer announces the log \(KeyIdentifier.encode(log)) in the DHT",
      hint: "the nodes of a registry announce its key and that of its view; \(option) KEY names a node")
  }

  /// The peers that announce a log in the DHT, which may be none.
  package func announcers(
    of log: Fixed32, in options: DHTOptions, timeoutMilliseconds: UInt64
  ) throws(ToolError) -> [ServerArgument] {
    if dht == nil {
      let nodes = try options.nodes()
      guard !nodes.isEmpty else { throw .noDHT() }
      try join(nodes)
    }
    guard let dht else { throw .noDHT() }
    let topic = discoveryKey(of: log)
    switch waiting(for: { await dht.peers(ofTopic: topic, timeoutMilliseconds: timeoutMilliseconds) }) {
    case .failure(let failure): throw ToolError(.temporary, "\(failure)", hint: failure.nextStep)
    case .success(let keys): return keys.map { ServerArgument(PeerAddress(publicKey: $0, address: .dht)) }
    }
  }
}

public import ByteCoding
import Glibc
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
    throw .notAnnounced(log, option: option)
  }

  /// The peers that announce a log in the DHT, which may be none.
  ///
  /// - Parameter persists: whether to go on until the timeout while no node answers.
  package func announcers(
    of log: Fixed32, in options: DHTOptions, timeoutMilliseconds: UInt64, persists: Bool = false
  ) throws(ToolError) -> [ServerArgument] {
    if dht == nil {
      let nodes = try options.nodes()
      guard !nodes.isEmpty else { throw .noDHT() }
      try join(nodes)
    }
    guard let dht else { throw .noDHT() }
    let (topic, start) = (discoveryKey(of: log), now)
    var line = Progress("fetched")
    while true {
      let rest = timeoutMilliseconds - min(timeoutMilliseconds, now - start)
      switch waiting(for: { await dht.peers(ofTopic: topic, timeoutMilliseconds: rest) }) {
      case .success(let keys): return keys.map { ServerArgument(PeerAddress(publicKey: $0, address: .dht)) }
      case .failure(let failure):
        guard persists, now - start < timeoutMilliseconds else {
          throw ToolError(.temporary, "\(failure)", hint: failure.nextStep)
        }
        line.remark = .stalled("searches again: \(failure)")
        line.advance(by: 0)
        usleep(100_000)
      }
    }
  }
}

extension ToolError {
  /// - Parameter option: names a peer instead.
  package static func notAnnounced(_ log: Fixed32, option: String) -> ToolError {
    ToolError(
      .temporary, "no peer announces the log \(KeyIdentifier.encode(log)) in the DHT",
      hint: "the nodes of a registry announce its key and that of its view; \(option) KEY names a node")
  }
}

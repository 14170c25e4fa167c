package import ByteCoding
import Glibc
import HypercoreCrypto
package import ToolKit
package import Transport

extension TransportLoop {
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
        line.remark = .stalled("searching again: \(failure)")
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
      hint: "a registry is announced only under its base key and its view key; to connect "
        + "to one node directly, pass \(option) with that node's key")
  }
}

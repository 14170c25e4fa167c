package import ByteCoding
import HypercoreCrypto
import JSON

/// A peer that has asked a private node for logs, and was turned away. The peer has sent no card, so only its operator
/// knows whether it is a JavaScript member, a reader or a stranger.
package struct RefusedPeer: Sendable, Hashable {
  package let server: Fixed32
  package let address: String
}

extension RefusedPeer {
  var json: JSON { ["server": .string(KeyIdentifier.encode(server)), "address": .string(address)] }

  init?(_ json: JSON) {
    guard let server = Fixed32(json["server"]), let address = json["address"]?.string else { return nil }
    self.init(server: server, address: address)
  }
}

/// The few peers that a node has turned away lately, for its status.
package struct RefusedPeers {
  private static let maximumCount = 4
  /// Hyperswarm waits up to ten minutes before it dials a peer again.
  private static let memoryMilliseconds: UInt64 = 660_000

  /// The oldest refusal comes first.
  private var refusals: [(peer: RefusedPeer, time: UInt64, isRepeated: Bool)] = []

  package init() {}

  package mutating func note(_ server: Fixed32, at address: String, now: UInt64) {
    let isRepeated = refusals.contains { $0.peer.server == server }
    refusals.removeAll { $0.peer.server == server || $0.time + Self.memoryMilliseconds <= now }
    // A node comes back with the same key, and must not be displaced by tools that have a new key in each run.
    if refusals.count == Self.maximumCount { refusals.remove(at: refusals.firstIndex { !$0.isRepeated } ?? 0) }
    refusals.append((RefusedPeer(server: server, address: address), now, isRepeated))
  }

  /// In the order of their keys.
  package func recent(at now: UInt64) -> [RefusedPeer] {
    refusals.filter { $0.time + Self.memoryMilliseconds > now }.map(\.peer).sorted { $0.server < $1.server }
  }
}

package import ByteCoding
package import Corestore
import HypercoreCrypto
import RegistryNode
package import ToolKit
import Transport

/// Decides with which peers a tool exchanges logs: those of `--allow` if there are any, and otherwise all whom the store's
/// database admits (``StoreGate``). Like the store, it belongs to the thread of the connections.
package final class PeerAdmission: @unchecked Sendable {
  private let allowed: Set<Fixed32>
  private let named: Set<Fixed32>
  private let gate: StoreGate?
  private var reviewTime: UInt64 = 0

  /// Commits come in bursts, and a review opens the database.
  private static let reviewMilliseconds: UInt64 = 500

  /// - Parameter named: the peers that the user has told the tool to connect to. They may read, as a node's `--peer` may.
  package init(allowed: [Fixed32] = [], named: [Fixed32] = [], to store: Corestore, in directory: String) {
    (self.allowed, self.named) = (Set(allowed), Set(named))
    gate = StoreGate(store, directory: directory)
  }

  /// Admits everybody.
  package init() { (allowed, named, gate) = ([], [], nil) }

  /// Whether a peer may connect, or be dialled after a search.
  package func admits(_ key: Fixed32) -> Bool {
    allowed.isEmpty ? strangers(among: [key]).isEmpty : allowed.contains(key)
  }

  /// The keys that the store's private database keeps out.
  func strangers(among keys: [Fixed32]) -> [Fixed32] {
    guard allowed.isEmpty, let gate else { return [] }
    return gate.strangers(among: keys.filter { !named.contains($0) })
  }

  /// See `StoreGate.closedDatabase()`.
  var closedDatabase: Fixed32? { gate?.closedDatabase() }

  /// The connected peers that have lost their permission; none if the last review was only a moment ago.
  package func review(_ keys: [Fixed32], at now: UInt64) -> [Fixed32] {
    guard now >= reviewTime else { return [] }
    reviewTime = now + Self.reviewMilliseconds
    return strangers(among: keys)
  }

  /// Why a peer is refused.
  var reason: String {
    allowed.isEmpty
      ? "the store's database is private, and the peer is no member, has no grant, and is not listed with --allow"
      : "its key is not listed with --allow"
  }

  /// The error of a run whose only peer is refused.
  package func refusal(of key: Fixed32) -> ToolError {
    let cause = allowed.isEmpty ? ", because the store's database is private" : ""
    return ToolError(
      .refused, "the other side's key \(KeyIdentifier.encode(key)) is not allowed\(cause)",
      hint: "to admit this peer, pass its key with --allow")
  }

  /// The error of a run that refuses all peers that a search has found.
  var refusalOfFoundPeers: ToolError {
    let cause = allowed.isEmpty ? "the store's private database admits" : "--allow lists"
    return ToolError(
      .temporary, "peers with these logs were found in the DHT, but \(cause) none of those peers",
      hint: "`dht-node lookup KEY` lists the peers that announce a log")
  }
}

import ByteCoding
import Hypercore
import HypercoreCrypto
import Registry
import RegistryClient
import Transport

/// What a peer says about a view.
///
/// A view gets another key whenever its indexers change, and peers go on serving the old one. Its blocks do not show that
/// it has ended: the old indexers need not sign the handover. So only the word of peers tells that it is
/// time to look for a chain to the next one.
struct PeerAnswer: Sendable {
  enum Holding {
    /// It is one of our nodes, and waits for new blocks of the view.
    case follows
    /// It serves the view, which may have ended.
    case keeps
    case lacks
  }

  let peer: PeerAddress
  let holding: Holding
  /// The status of its registry, for which it is asked unless it follows the view; nil if it gives none.
  var status: Status?
  /// Set if it is private, and does not know this reader.
  var refusal: NodeClient.Refusal?

  /// The key that the view has now according to this peer; nil if it names no other.
  func successor(of manifest: Manifest) -> Fixed32? {
    guard holding == .keeps, let status, status.viewKey != manifest.key else { return nil }
    // A node may also share views of other bases. Those of its registry were signed by its writers.
    let writers = Set((status.writers ?? []).map(\.key) + [status.baseKey])
    let isOfRegistry = manifest.signers.contains { writers.contains(Manifest(publicKey: $0.publicKey).key) }
    return isOfRegistry ? status.viewKey : nil
  }

  /// Whether the peer takes the view for the present one.
  func confirms(_ key: Fixed32) -> Bool { holding == .follows || status?.viewKey == key }

  /// What it says instead, for people.
  func hint(_ key: Fixed32) -> String? {
    guard let status, status.viewKey != key else { return nil }
    return "\(peer) may serve another registry: it reports a different key for the "
      + "registry's view, \(KeyIdentifier.encode(status.viewKey))"
  }
}

package import Transport

/// The attempts of a run that is not live to connect to its peers, one for each.
///
/// The peer that answers first may be the one with the least to offer, so the run does not end before the others have
/// had their chance. Announcements in a DHT outlive their peers, though, so a run that has what it needs gives those
/// only a moment.
package struct Dials {
  private let named: Set<PeerAddress>
  private var pending: Set<PeerAddress>
  private var firstConnection: UInt64?
  private var lastFailure: TransportError?
  package private(set) var unreachable: Set<PeerAddress> = []

  /// What a run can still gain from another peer.
  enum Need {
    case blocks
    /// A peer has sent all that it has, but another one may have a longer log.
    case newerHead
    case nothing
  }

  private static let graceMilliseconds: UInt64 = 1_000

  init(named: [PeerAddress] = [], found: [PeerAddress] = []) {
    self.named = Set(named)
    pending = Set(named + found)
  }

  var isPending: Bool { !pending.isEmpty }

  /// The last error, once every attempt has failed.
  var failure: TransportError? { pending.isEmpty && firstConnection == nil ? lastFailure : nil }

  mutating func ended(_ peer: PeerAddress, _ error: TransportError?, at now: UInt64) {
    pending.remove(peer)
    if let error {
      unreachable.insert(peer)
      lastFailure = error
    } else if firstConnection == nil {
      firstConnection = now
    }
  }

  func isAwaited(for need: @autoclosure () -> Need, at now: UInt64) -> Bool {
    guard isPending else { return false }
    guard let firstConnection, pending.isDisjoint(with: named) else { return true }
    return switch need() {
    case .blocks: true
    case .newerHead: now < firstConnection + Self.graceMilliseconds
    case .nothing: false
    }
  }
}

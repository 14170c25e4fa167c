import ByteCoding
package import Transport

/// The attempts of a run that is not live to connect to its peers, one for each.
///
/// The peer that answers first may be the one with the least to offer, so the run does not end before the others have
/// had their chance. Announcements in a DHT outlive their peers, though, so a run that has what it needs gives those
/// only a moment.
package struct Dials {
  private let named: Set<PeerAddress>
  private let found: [PeerAddress]
  private(set) var pending: Set<PeerAddress>
  private var firstConnection: UInt64?
  private var lastFailure: TransportError?
  package private(set) var unreachable: Set<PeerAddress> = []

  /// What a run can still gain from another peer.
  enum Need {
    case blocks
    /// A peer has sent all that it has, but another one may have a longer log.
    case newerHead
    case nothing

    /// How long to wait for a peer that the user did not name.
    var patienceMilliseconds: UInt64 {
      switch self {
      case .blocks: .max
      case .newerHead: 1_000
      case .nothing: 0
      }
    }
  }

  init(named: [PeerAddress] = [], found: [PeerAddress] = []) {
    self.named = Set(named)
    self.found = found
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
    return now - min(now, firstConnection) < need().patienceMilliseconds
  }

  func isFound(_ key: Fixed32?) -> Bool { found.contains { $0.publicKey == key } }

  /// Notes that a peer has connected, but has then said nothing.
  mutating func wentSilent(_ key: Fixed32?) { unreachable.formUnion(named.filter { $0.publicKey == key }) }
}

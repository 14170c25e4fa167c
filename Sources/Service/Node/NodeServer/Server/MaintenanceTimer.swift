import Basics
import ByteCoding
import RegistryNode
import Transport

/// What a node does every second: it follows the members and the rights, ends the connections that have lost theirs, and
/// dials the members that it is not connected with. Use it only on the event loop.
final class MaintenanceTimer: @unchecked Sendable {
  private static let intervalMilliseconds = TimeScale.scaled(UInt64(1_000))
  /// The addresses of a machine seldom change.
  private static let addressMilliseconds: UInt64 = 30_000

  private let host: NodeHost
  private let keeper: PeerKeeper
  private let own: OwnAddresses
  private let hasDHT: Bool
  private let onRights: () -> Void
  private var alarm: Alarm?
  private var addressTime: UInt64 = 0
  private var changeCount: Int

  /// - Parameter onRights: called when somebody may have lost a right.
  init(
    _ host: NodeHost, _ keeper: PeerKeeper, _ own: OwnAddresses, on loop: TransportLoop, onRights: @escaping () -> Void
  ) {
    (self.host, self.keeper, self.own, self.onRights) = (host, keeper, own, onRights)
    (hasDHT, changeCount) = (loop.dht != nil, host.rights.changeCount)
    alarm = Alarm(on: loop) { [weak self] in self?.make(at: $0) }
    make(at: loop.now)
  }

  private func make(at now: UInt64) {
    alarm?.set(now + Self.intervalMilliseconds)
    host.gate.review()
    if exchange(&changeCount, with: host.rights.changeCount) != changeCount { onRights() }
    guard host.hasPeers else { return }
    if now >= addressTime {
      (host.driver.cards.contact.addresses, addressTime) = (own.current, now + Self.addressMilliseconds)
    }
    let cards = host.gate.roster.cards
    var told = Dictionary(cards.map { ($0.server, addresses(in: $0)) }) { $0 + $1 }
    if let joined = host.joined, !host.gate.roster.removed.contains(joined.server) {
      told[joined.server, default: []] += joined.addresses.compactMap { TransportAddress($0) }
    }
    for (server, addresses) in told.sorted(by: { $0.key < $1.key }) where hasDHT || !addresses.isEmpty {
      keeper.found(server, at: (hasDHT ? [.dht] : []) + addresses)
    }
  }

  /// Many machines have the same private addresses, and all have the same local ones. A member on this machine that has no
  /// others dials this node.
  private func addresses(in card: NodeCard) -> [TransportAddress] {
    let own = host.driver.cards.contact.addresses.compactMap { TransportAddress($0) }
    return (card.contact?.addresses ?? []).compactMap { TransportAddress($0) }.filter {
      !own.contains($0) && (!$0.isLocal || own.allSatisfy(\.isLocal))
    }
  }
}

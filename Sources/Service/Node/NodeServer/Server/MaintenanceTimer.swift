import Basics
import ByteCoding
import Corestore
import Pipelines
import RegistryNode
import Transport

/// Once a second, reloads members and permissions, closes the connections that have lost access, and dials the members
/// that are not connected. It also drives the ``JobScheduler``, the ``BackupRelay``, the ``InitialFetch``, the
/// ``RemovalWatch``, the ``AdmissionWatch`` and the ``ConflictWatcher``.
final class MaintenanceTimer: @unchecked Sendable {
  private static let intervalMilliseconds = TimeScale.scaled(UInt64(1_000))
  /// How often the node looks up its own addresses, and for what an interrupted backup has left. Both seldom change.
  private static let slowMilliseconds: UInt64 = 30_000

  private let host: NodeHost
  private let keeper: PeerKeeper
  private var own: OwnAddresses
  private let hasDHT: Bool
  private let review: () -> Void
  private var alarm: Alarm?
  private var slowTime: UInt64 = 0
  private var backups = BackupRelay()
  private var removals: RemovalWatch
  private var admission = AdmissionWatch()

  /// - Parameter review: closes the connections of another server that have lost their permissions.
  init(
    _ host: NodeHost, _ keeper: PeerKeeper, _ own: OwnAddresses, on loop: TransportLoop,
    review: @escaping () -> Void
  ) {
    (self.host, self.keeper, self.own, self.review) = (host, keeper, own, review)
    (hasDHT, removals) = (loop.dht != nil, RemovalWatch(host))
    alarm = Alarm(on: loop) { [weak self] in self?.tick(at: $0) }
    self.own.inCluster = host.monitor?.advertised
    host.monitor?.onAdvertise = { [weak self] in self?.advertise($0) }
    tick(at: loop.now)
  }

  /// The members add a new node only once its card has its address in the cluster.
  private func advertise(_ address: String) {
    own.inCluster = address
    host.driver.cards.contact.addresses = own.current
    host.tick { host.driver.cards.renewSoon() }
  }

  private func tick(at now: UInt64) {
    host.assertOnThread()
    alarm?.set(now + Self.intervalMilliseconds)
    host.followGrants()
    host.gate.review()
    review()
    host.conflicts?.follow(host.node)
    guard host.hasPeers else { return }
    host.jobs?.tick(at: now)
    backups.tick(host)
    removals.tick(host)
    admission.tick(host, at: now)
    host.followInitialFetch(at: now)
    host.driver.noteDownloads(at: now)
    if now >= slowTime {
      (host.driver.cards.contact.addresses, slowTime) = (own.current, now + Self.slowMilliseconds)
      // Deleting a large file would block the event loop.
      if !Folder.abandoned(in: host.directory, name: Folder.backupPrefix).isEmpty {
        try? WorkerThread.detach { [directory = host.directory] in Folder.removeAbandonedBackups(in: directory) }
      }
    }
    let cards = host.gate.roster.cards
    var advertised = Dictionary(cards.map { ($0.server, addresses(in: $0)) }) { $0 + $1 }
    if let joined = host.joined, !host.gate.roster.removed.contains(joined.server) {
      advertised[joined.server, default: []] += joined.addresses.compactMap { TransportAddress($0) }
    }
    for (server, addresses) in advertised.sorted(by: { $0.key < $1.key }) where hasDHT || !addresses.isEmpty {
      keeper.found(server, at: (hasDHT ? [.dht] : []) + addresses)
    }
  }

  /// The addresses at which to dial a member. This node's own are left out, since many machines have the same private
  /// addresses. So are loopback addresses, if this node has others: a member with only loopback addresses dials this
  /// node.
  private func addresses(in card: NodeCard) -> [TransportAddress] {
    let own = host.driver.cards.contact.addresses.compactMap { TransportAddress($0) }
    return (card.contact?.addresses ?? []).compactMap { TransportAddress($0) }.filter {
      !own.contains($0) && (!$0.isLocal || own.allSatisfy(\.isLocal))
    }
  }
}

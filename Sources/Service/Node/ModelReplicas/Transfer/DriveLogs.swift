package import ByteCoding
import Hypercore
import HypercoreCrypto
package import Replication

/// Tracks the drive logs that a node replicates on its own initiative, and the peers to which it offers them.
///
/// Jobs and leases declare the logs they need on every tick, and ``commit()`` applies that to the replicator. Logs are
/// offered only to other nodes and to peers that have asked for the drive, not to every RPC client.
package final class DriveLogs {
  private struct Demand {
    let log: Hypercore
    let drive: Fixed32
    /// The blocks to download. Nil serves the log and fetches nothing, not even its head.
    var blocks: [Range<UInt64>]?
  }

  private struct Peer {
    /// Identifies the connection: the first 32 bytes of its handshake hash.
    let connection: Fixed32?
    var isNode = false
    /// The discovery keys of the logs that the peer has opened, or tried to.
    var named: Set<Fixed32> = []

    init(_ stream: ReplicationStream) { connection = Fixed32(Array(stream.handshakeHash.prefix(32))) }
  }

  static let everything = [0..<maximumSafeInteger]

  /// Called with the key of a drive when peers have sent something of it.
  var onChange: (Fixed32) -> Void = { _ in }
  /// The highest fork to follow, for a log of a drive.
  var forkLimit: (_ log: Fixed32, _ drive: Fixed32) -> UInt64 = { _, _ in .max }

  private let replicator: StoreReplicator
  private var demands: [Fixed32: Demand] = [:]
  /// The drive of each log in use, by its discovery key.
  private var active: [Fixed32: Fixed32] = [:]
  /// Logs that stay active without being requested on every tick.
  private var followed: [Fixed32: Demand] = [:]
  /// The logs that the next ``commit()`` must revisit: requested on the last tick, or just followed or unfollowed.
  private var toRevisit: Set<Fixed32> = []
  private var peers: [ObjectIdentifier: Peer] = [:]

  init(_ replicator: StoreReplicator) { self.replicator = replicator }

  // MARK: Logs

  /// Requests a log for this tick, and returns its replicator. The log stays active until the next tick ends.
  @discardableResult
  func want(_ log: Hypercore, of drive: Fixed32, blocks: [Range<UInt64>]?) -> CoreReplicator {
    var demand = demands[log.discoveryKey] ?? followed[log.discoveryKey] ?? Demand(log: log, drive: drive)
    if let blocks { demand.blocks = (demand.blocks ?? []) + blocks }
    demands[log.discoveryKey] = demand
    return activate(demand)
  }

  /// Replicates the file list of a drive until ``unfollow(_:)``.
  func follow(_ list: Hypercore) {
    followed[list.discoveryKey] = Demand(
      log: list, drive: list.key, blocks: list.keyPair == nil ? Self.everything : nil)
    toRevisit.insert(list.discoveryKey)
  }

  func unfollow(_ drive: Fixed32) {
    followed[discoveryKey(of: drive)] = nil
    toRevisit.insert(discoveryKey(of: drive))
  }

  func commit() {
    for key in toRevisit.union(demands.keys).sorted(by: <) {
      if let demand = demands[key] ?? followed[key] {
        let core = activate(demand)
        core.forkLimit = forkLimit(demand.log.key, demand.drive)
        core.downloadPolicy = demand.blocks.map { .ranges($0) } ?? .none
      } else if active.removeValue(forKey: key) != nil {
        replicator.deactivate(key)
      }
    }
    (toRevisit, demands) = (Set(demands.keys), [:])
    replicator.flush()
  }

  private func activate(_ demand: Demand) -> CoreReplicator {
    let key = demand.log.discoveryKey
    if active[key] != nil, let core = replicator.core(key) { return core }
    active[key] = demand.drive
    let core = replicator.activate(demand.log, policy: .none)
    core.forkLimit = forkLimit(demand.log.key, demand.drive)
    core.onChange = { [weak self, drive = demand.drive] in self?.onChange(drive) }
    return core
  }

  // MARK: Peers

  /// Whether a log in use is offered on a connection.
  package func offers(_ log: Fixed32, on stream: ReplicationStream) -> Bool {
    guard let drive = active[log] else { return true }
    guard let peer = peers[ObjectIdentifier(stream)] else { return false }
    return peer.isNode || peer.named.contains(log) || peer.named.contains(discoveryKey(of: drive))
  }

  /// Records that a peer has asked for a log. Returns false if that was known, or the peer has named too many logs.
  func heard(of log: Fixed32, on stream: ReplicationStream) -> Bool {
    let id = ObjectIdentifier(stream)
    if peers[id] == nil { peers[id] = Peer(stream) }
    // Bound the set, since any client can ask for arbitrary logs.
    guard peers[id]?.named.count ?? 0 < (peers[id]?.isNode == true ? 1 << 16 : 1 << 10) else { return false }
    return peers[id]?.named.insert(log).inserted == true
  }

  func hasNode(at stream: ReplicationStream) -> Bool { peers[ObjectIdentifier(stream)]?.isNode == true }

  /// Marks a peer as a node, and offers it all active logs. Returns false if it was marked already.
  package func markAsNode(at stream: ReplicationStream) -> Bool {
    guard !hasNode(at: stream) else { return false }
    peers[ObjectIdentifier(stream), default: Peer(stream)].isNode = true
    for log in active.keys.sorted(by: <) { replicator.offer(log, on: stream) }
    return true
  }

  /// Forgets the peer of a closed stream. Returns whether it was a node or had asked for a log.
  func closed(_ stream: ReplicationStream) -> Bool { peers.removeValue(forKey: ObjectIdentifier(stream)) != nil }

  func isNamed(_ log: Fixed32) -> Bool { peers.values.contains { $0.named.contains(log) } }

  /// Whether any peer might have a drive, besides the reader who asks for it.
  func hasPeer(for drive: Fixed32, besides reader: Fixed32) -> Bool {
    let log = discoveryKey(of: drive)
    return peers.values.contains { $0.isNode || $0.connection != reader && $0.named.contains(log) }
  }
}

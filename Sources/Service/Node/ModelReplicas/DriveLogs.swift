package import ByteCoding
import Hypercore
import HypercoreCrypto
package import Replication

/// The logs of drives that a node replicates by its own wish, and the peers to which it offers them.
///
/// Those who need a log say so anew in each turn, and ``commit()`` makes the replicator follow. Callers get no offers:
/// only other nodes do, and peers that have named the drive themselves.
package final class DriveLogs {
  private struct Wish {
    let log: Hypercore
    let drive: Fixed32
    /// Nil to serve the log and fetch nothing, not even its head.
    var blocks: [Range<UInt64>]?
  }

  private struct Peer {
    /// The beginning of the handshake's hash.
    let connection: Fixed32?
    var isNode = false
    /// The discovery keys of the logs that it has opened, or tried to.
    var named: Set<Fixed32> = []

    init(_ stream: ReplicationStream) { connection = Fixed32(Array(stream.handshakeHash.prefix(32))) }
  }

  static let everything = [0..<maximumSafeInteger]

  /// Called with the key of a drive when peers have sent something of it.
  var onChange: (Fixed32) -> Void = { _ in }
  /// The highest fork to follow, for a log of a drive.
  var forkLimit: (_ log: Fixed32, _ drive: Fixed32) -> UInt64 = { _, _ in .max }

  private let replicator: StoreReplicator
  private var wishes: [Fixed32: Wish] = [:]
  /// The drive of each log in use, by its discovery key.
  private var active: [Fixed32: Fixed32] = [:]
  /// Logs that stay in use from turn to turn.
  private var lasting: [Fixed32: Wish] = [:]
  /// The logs that the last turn has named.
  private var passing: Set<Fixed32> = []
  private var peers: [ObjectIdentifier: Peer] = [:]

  init(_ replicator: StoreReplicator) { self.replicator = replicator }

  // MARK: Logs

  /// The replicator of a log, which is in use until the end of the next turn at least.
  @discardableResult
  func want(_ log: Hypercore, of drive: Fixed32, blocks: [Range<UInt64>]?) -> CoreReplicator {
    var wish = wishes[log.discoveryKey] ?? lasting[log.discoveryKey] ?? Wish(log: log, drive: drive)
    if let blocks { wish.blocks = (wish.blocks ?? []) + blocks }
    wishes[log.discoveryKey] = wish
    return activate(wish)
  }

  /// Keeps the list of a drive in use until ``unfollow(_:)``.
  func follow(_ list: Hypercore) {
    lasting[list.discoveryKey] = Wish(log: list, drive: list.key, blocks: list.keyPair == nil ? Self.everything : nil)
    passing.insert(list.discoveryKey)
  }

  func unfollow(_ drive: Fixed32) {
    lasting[discoveryKey(of: drive)] = nil
    passing.insert(discoveryKey(of: drive))
  }

  func commit() {
    for key in passing.union(wishes.keys).sorted(by: <) {
      if let wish = wishes[key] ?? lasting[key] {
        let core = activate(wish)
        core.forkLimit = forkLimit(wish.log.key, wish.drive)
        core.downloadPolicy = wish.blocks.map { .ranges($0) } ?? .none
      } else if active.removeValue(forKey: key) != nil {
        replicator.deactivate(key)
      }
    }
    (passing, wishes) = (Set(wishes.keys), [:])
    replicator.flush()
  }

  private func activate(_ wish: Wish) -> CoreReplicator {
    let key = wish.log.discoveryKey
    if active[key] != nil, let core = replicator.core(key) { return core }
    active[key] = wish.drive
    let core = replicator.activate(wish.log, policy: .none)
    core.forkLimit = forkLimit(wish.log.key, wish.drive)
    core.onChange = { [weak self, drive = wish.drive] in self?.onChange(drive) }
    return core
  }

  // MARK: Peers

  /// Whether a log in use is offered on a connection.
  package func offers(_ log: Fixed32, on stream: ReplicationStream) -> Bool {
    guard let drive = active[log] else { return true }
    guard let peer = peers[ObjectIdentifier(stream)] else { return false }
    return peer.isNode || peer.named.contains(log) || peer.named.contains(discoveryKey(of: drive))
  }

  /// - Returns: whether that is news.
  func heard(of log: Fixed32, on stream: ReplicationStream) -> Bool {
    let id = ObjectIdentifier(stream)
    if peers[id] == nil { peers[id] = Peer(stream) }
    // Any caller can name logs.
    guard peers[id]?.named.count ?? 0 < (peers[id]?.isNode == true ? 1 << 16 : 1 << 10) else { return false }
    return peers[id]?.named.insert(log).inserted == true
  }

  func hasNode(at stream: ReplicationStream) -> Bool { peers[ObjectIdentifier(stream)]?.isNode == true }

  /// - Returns: whether that is news.
  package func isNode(at stream: ReplicationStream) -> Bool {
    guard !hasNode(at: stream) else { return false }
    peers[ObjectIdentifier(stream), default: Peer(stream)].isNode = true
    for log in active.keys.sorted(by: <) { replicator.offer(log, on: stream) }
    return true
  }

  /// - Returns: whether the peer had named any log.
  func closed(_ stream: ReplicationStream) -> Bool { peers.removeValue(forKey: ObjectIdentifier(stream)) != nil }

  func isNamed(_ log: Fixed32) -> Bool { peers.values.contains { $0.named.contains(log) } }

  /// Whether any peer might have a drive, besides the reader who asks for it.
  func hasPeer(for drive: Fixed32, besides reader: Fixed32) -> Bool {
    let log = discoveryKey(of: drive)
    return peers.values.contains { $0.isNode || $0.connection != reader && $0.named.contains(log) }
  }
}

/// The settings of a run.
public struct WorldSettings: Sendable, Hashable {
  /// The seed of all random decisions.
  public var seed: UInt64
  /// The number of nodes at the start; all of them become indexers.
  public var nodeCount: Int
  /// The virtual duration of load and faults in minutes.
  public var minutes: Double
  /// The faults that may happen.
  public var faults: Faults
  /// Whether all commits wait until they are durable. If false, nodes wait only before they send something that depends
  /// on a commit. If nil, each node's setting is random.
  public var syncsEachCommit: Bool?
  /// The size of the DHT in which the nodes find each other. With 0 they connect by address.
  public var dhtNodeCount: Int
  /// Whether an operator often compacts nodes and drops their hashes, beside the faults.
  package var dropsHashes = false

  /// Creates settings.
  public init(
    seed: UInt64, nodeCount: Int = 3, minutes: Double = 10, faults: Faults = .all, syncsEachCommit: Bool? = nil,
    dhtNodeCount: Int = 0
  ) {
    self.seed = seed
    self.nodeCount = nodeCount
    self.minutes = minutes
    self.faults = faults
    self.dhtNodeCount = dhtNodeCount
    self.syncsEachCommit = syncsEachCommit
  }

  /// The arguments of `scripts/simulate` that repeat the run.
  public var arguments: String {
    var text = "--seed \(seed) --nodes \(nodeCount) --minutes \(minutes) --faults \(faults.list)"
    if let syncsEachCommit { text += syncsEachCommit ? " --sync full" : " --sync normal" }
    if dhtNodeCount > 0 { text += " --dht \(dhtNodeCount)" }
    if dropsHashes { text += " --drop-hashes" }
    return text
  }
}

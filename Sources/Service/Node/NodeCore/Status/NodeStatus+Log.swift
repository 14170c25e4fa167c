import Autobase
public import ByteCoding
import Corestore
import Hypercore
public import JSON
package import Replication

extension NodeStatus {
  public struct Log: Sendable {
    public var key: Fixed32
    /// `local`, `writer`, `fast-forward`, or the name of a view; nil for a log that the node only shares.
    public var role: String?
    /// Whether the log belongs to the registry. Not every caller may see the keys of other logs.
    public var isOfRegistry = true
    /// Number of blocks in the log, as far as this node knows.
    public var length: UInt64
    /// All blocks below this index are stored here.
    public var contiguousLength: UInt64
    /// All blocks below this index are stored here or not needed any more, for example after a fast-forward.
    public var reachedLength: UInt64
    /// The blocks below this index were discarded by a compaction.
    package var historyStart: UInt64 = 0
    /// Number of signed blocks; nil when the source does not tell.
    public var signedLength: UInt64?
    /// The greatest length that a peer announced; nil when no node is running.
    public var remoteLength: UInt64?
    /// Number of peers that have opened the log; nil when no node is running.
    public var peerCount: Int?
    /// Whether the log is frozen because two different signed histories of it exist.
    public var isFrozen: Bool
    public var waits: [String]
    /// For how many milliseconds the log has lacked the same block; nil unless that is too long.
    package var standstill: UInt64?

    /// The greatest length known here or announced by a peer.
    public var knownLength: UInt64 { max(length, remoteLength ?? 0) }

    /// The part of the known blocks that is stored here or not needed any more, in percent.
    public var percent: Int { knownLength == 0 ? 100 : Int(min(reachedLength, knownLength) * 100 / knownLength) }

    /// Whether all blocks that peers announced are here. Without a running node, whether all known blocks are.
    public var isSynced: Bool { reachedLength >= knownLength && (role != "writer" || peerCount != 0) }
  }
}

extension NodeStatus.Log {
  /// The state of a log that a running node replicates.
  package init(_ core: CoreReplicator, role: String?, isOfRegistry: Bool) {
    let status = core.status
    self.init(
      key: core.log.key, role: role, isOfRegistry: isOfRegistry, length: status.length,
      contiguousLength: status.contiguousLength, reachedLength: core.log.wholeLength,
      remoteLength: status.remoteLength, peerCount: status.peers.count { $0.isOpen }, isFrozen: status.isFrozen,
      waits: status.waits.map { "\($0)" })
  }

  /// The log as JSON.
  ///
  /// - Parameter name: formats a key.
  public func json(_ name: (Fixed32) -> String) -> JSON {
    var object = JSONObject([
      ("key", .string(name(key))), ("role", role.map { .string($0) } ?? .null), ("length", .integer(Int64(length))),
      ("contiguousLength", .integer(Int64(contiguousLength))),
    ])
    if historyStart > 0 { object["historyStart"] = .integer(Int64(historyStart)) }
    if let signedLength { object["signedLength"] = .integer(Int64(signedLength)) }
    object["remoteLength"] = remoteLength.map { .integer(Int64($0)) } ?? .null
    object["percent"] = .integer(Int64(percent))
    object["peers"] = peerCount.map { .integer(Int64($0)) } ?? .null
    object["frozen"] = .bool(isFrozen)
    object["waits"] = .array(waits.map { .string($0) })
    if let standstill { object["standstill"] = .integer(Int64(clamping: standstill)) }
    return .object(object)
  }

  init?(_ json: JSON) {
    guard let key = Fixed32(json["key"]) else { return nil }
    let length = json["contiguousLength"]?.unsigned ?? 0
    self.init(
      key: key, role: json["role"]?.string, length: json["length"]?.unsigned ?? 0, contiguousLength: length,
      reachedLength: length, remoteLength: json["remoteLength"]?.unsigned,
      peerCount: json["peers"]?.integer.map(Int.init),
      isFrozen: json["frozen"]?.bool ?? false, waits: json["waits"]?.array?.compactMap(\.string) ?? [],
      standstill: json["standstill"]?.unsigned)
  }

  static func all(_ node: RegistryNode, _ status: AutobaseStatus, _ live: LiveStatus?) throws -> [NodeStatus.Log] {
    let logs = node.store.namespace(RegistryNode.namespace)
    let known = live.map { live in Dictionary(live.logs.map { ($0.key, $0) }) { first, _ in first } }
    func report(
      _ key: Fixed32, _ role: String, length: UInt64? = nil, signed: UInt64? = nil, ordered: UInt64 = 0
    ) throws -> NodeStatus.Log? {
      guard try logs.has(key: key) else { return nil }
      let log = try logs.get(key: key, isReadOnly: true)
      defer { log.close() }
      let length = length ?? log.length
      // This node computed the end of a view that is not in the view's core yet.
      func end(_ stored: UInt64) -> UInt64 { signed != nil && stored >= min(log.length, length) ? length : stored }
      return NodeStatus.Log(
        key: key, role: role, length: length, contiguousLength: end(log.contiguousLength),
        reachedLength: max(end(log.wholeLength), ordered), historyStart: try log.cut().start,
        signedLength: signed ?? log.length, remoteLength: known.map { $0[key]?.remoteLength ?? 0 },
        peerCount: known.map { $0[key]?.peerCount ?? 0 }, isFrozen: log.isFrozen, waits: known?[key]?.waits ?? [],
        standstill: known?[key]?.standstill)
    }
    let writers = try status.writers.filter { $0.member?.isRemoved != true || $0.isLocal }.map {
      try report($0.key, $0.isLocal ? "local" : "writer", ordered: $0.orderedLength)
    }
    let views = try status.views.filter { $0.length > 0 }.map {
      try report($0.key, $0.name, length: $0.length, signed: $0.signedLength)
    }
    return (writers + views).compactMap(\.self)
  }
}

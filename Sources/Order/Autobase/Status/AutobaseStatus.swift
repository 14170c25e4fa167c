public import ByteCoding
import HypercoreCrypto

/// The state of a base and what it waits for, copied from memory.
public struct AutobaseStatus: Sendable, Hashable {
  /// One view core.
  public struct View: Sendable, Hashable {
    /// The name that the view was opened with. The engine itself uses `_system` and `_encryption`.
    public var name: String
    /// The current core's key.
    public var key: Fixed32
    /// Number of blocks, including the provisional tip.
    public var length: UInt64
    /// Number of blocks that are final.
    public var indexedLength: UInt64
    /// Number of blocks that a quorum signed or that the prologue fixes.
    public var signedLength: UInt64
    /// Whether two conflicting signatures of the core were found. It then accepts no more data.
    public var hasConflict: Bool
  }

  public struct Writer: Sendable, Hashable {
    /// The writer's core key.
    public var key: Fixed32
    /// Whether it is the local writer.
    public var isLocal: Bool
    /// The writer's record in the system view; nil if it was never a member.
    public var member: Member?
    /// Whether the writer's nodes are votes.
    public var isActiveIndexer: Bool
    /// Whether the writer was added as an indexer but has no linked node yet.
    public var isPendingIndexer: Bool
    /// Number of stored blocks of the writer's log.
    public var length: UInt64
    /// The greatest length that peers have announced.
    public var announcedLength: UInt64
    /// The heads that the writer's newest stored node refers to.
    public var heads: [Checkout]
    /// Number of nodes that have entered the graph.
    public var orderedLength: UInt64
    /// Number of nodes whose position is final.
    public var indexedLength: UInt64
    /// Whether the writer's newest node is a head of the graph.
    public var isHead: Bool
    /// A node of another writer that this writer's next node references and that is not stored.
    public var missing: Checkout?
    /// Whether a block is not a valid message of this base. The log is not read beyond it.
    public var isFrozen: Bool
    /// Whether two conflicting signatures of the writer's log were found. The log then accepts no more data.
    public var hasConflict: Bool
    /// Number of system blocks that the writer has signed; nil if it is not a signer.
    public var signedSystemLength: UInt64?
    /// The system core that the writer's newest block names.
    public var systemKey: Fixed32?
    /// Whether its entries are a backlog, of which the next piece is ordered when the last one is final.
    package var isTakenInPieces = false
    /// Whether its next entries are stored, and could be ordered now.
    package var hasWaitingEntries = false
  }

  /// The oldest open node of an indexer, and the votes for it.
  public struct Vote: Sendable, Hashable {
    public var node: Checkout
    /// Indexers that clearly acknowledge the node, its writer first.
    public var votes: [Fixed32]
    /// Indexers that do not acknowledge the node yet.
    public var missing: [Fixed32]
  }

  /// A reason why a base waits.
  public enum Wait: Sendable, Hashable {
    /// Everything is indexed and signed.
    case nothing
    /// No node has been applied yet.
    case firstNode
    /// There are new nodes, but no open node of an indexer links them: one of these indexers must write.
    case indexerNode(from: [Fixed32])
    /// Indexers must vote for the oldest open node or, if a majority already does, write another node that shows
    /// that they have seen these votes. Any `needed` of the listed indexers are enough.
    case votes(from: [Fixed32], needed: Int)
    /// More indexers must sign the indexed state.
    case signatures(from: [Fixed32], needed: Int)
    /// The signers have signed blocks that are not indexed here yet.
    case indexing(length: UInt64)
    /// A writer's log must arrive up to this node. Another writer's next node refers to it; if `by` is nil, only
    /// peers have announced it.
    case blocks(of: Checkout, by: Fixed32?)
    /// A writer's log is not read further, because the node at this length cannot be decoded.
    case frozen(Checkout)
    /// A log accepts no more blocks, because two conflicting signatures of it were found.
    case conflict(Fixed32)
    /// The base is blocked by something other than missing nodes of writers.
    case obstacle(AutobaseObstacle)
  }

  /// The base's key.
  public var key: Fixed32
  /// The local writer's key; nil if this base only reads.
  public var localKey: Fixed32?
  /// Whether blocks are encrypted.
  public var isEncrypted: Bool
  /// Whether values can be appended.
  public var isWritable: Bool
  /// Whether the local writer's nodes are votes.
  public var isIndexer: Bool
  /// The summary of the system view, as applied.
  public var info: SystemInfo
  /// The active indexers, in the order of the system view.
  public var indexers: [Fixed32]
  /// Number of indexers that form a majority.
  public var majority: Int
  /// The heads of the graph, in the order in which a new node would list them.
  public var heads: [Checkout]
  /// All views, the system view last.
  public var views: [View]
  /// All open writers, in the order in which they were opened.
  public var writers: [Writer]
  /// The oldest open nodes of indexers.
  public var votes: [Vote]
  /// The same nodes, and open merges of branches for which a majority votes, with each indexer's vote and the
  /// reason for it.
  public var polls: [Poll]
  /// Number of nodes whose position is provisional.
  public var tipLength: Int
  /// What the next checkpoint waits for.
  public var wait: Wait
  /// What blocks the base at the moment, in addition to ``wait``.
  public var obstacle: AutobaseObstacle?

  /// Everything that the base waits for, most urgent first; empty if all nodes are stored, indexed and signed.
  public var waits: [Wait] {
    var waits: [Wait] = []
    if let obstacle { waits.append(.obstacle(obstacle)) }
    for writer in writers {
      if writer.isFrozen { waits.append(.frozen(Checkout(key: writer.key, length: writer.orderedLength + 1))) }
      if let missing = writer.missing { waits.append(.blocks(of: missing, by: writer.key)) }
      // A node that another writer refers to is already listed with that writer.
      let referenced = writers.compactMap { $0.missing }.contains { $0.key == writer.key }
      if writer.announcedLength > writer.length && !referenced {
        waits.append(.blocks(of: Checkout(key: writer.key, length: writer.announcedLength), by: nil))
      }
    }
    // The base does not wait for removed writers.
    let conflicts = writers.filter { $0.hasConflict && $0.member?.isRemoved != true }.map(\.key)
    waits += (conflicts + views.filter(\.hasConflict).map(\.key)).map { .conflict($0) }
    if wait != .nothing { waits.append(wait) }
    return waits
  }
}

extension AutobaseStatus.Wait: CustomStringConvertible {
  /// One line for people, with keys in their usual text form.
  public var description: String { text { KeyIdentifier.encode($0) } }

  /// One line for people, with names instead of keys.
  ///
  /// - Parameter name: returns the name of a log.
  public func text(_ name: (Fixed32) -> String) -> String {
    func names(_ keys: [Fixed32]) -> String { keys.map(name).joined(separator: ", ") }
    return switch self {
    case .nothing: "nothing: everything is indexed and signed"
    case .firstNode: "the first block of the log of the writer that created the base"
    case .indexerNode(let keys): "an indexer (\(names(keys))) to acknowledge the new log entries"
    case .votes(let keys, let needed): "votes from \(needed) of: \(names(keys))"
    case .signatures(let keys, let needed): "signatures from \(needed) of: \(names(keys))"
    case .blocks(let node, let writer?):
      "the log of \(names([node.key])) up to length \(node.length), because "
        + "a log entry of \(names([writer])) depends on it"
    case .blocks(let node, nil):
      "the log of \(names([node.key])) up to length \(node.length), which peers have announced"
    case .frozen(let node):
      "the rest of the log of \(names([node.key])), which is ignored: block "
        + "\(node.length - 1) is not a valid log entry of this base"
    case .conflict(let key):
      "the rest of the log of \(names([key])), which is rejected: its writer signed two conflicting histories"
    case .obstacle(let obstacle): "\(obstacle)"
    case .indexing(let length):
      "this node to catch up with the indexers, who have signed the system log up to length \(length)"
    }
  }
}

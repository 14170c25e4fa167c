import Hypercore

/// Why a base makes no progress although it has work to do.
public enum AutobaseObstacle: Sendable, Hashable {
  /// `apply` met a node that it cannot handle, and stopped the base.
  case interrupted(String)
  /// The last write to the store failed, for example because the disk is full.
  case storeFailed(String)
  /// The end of the local log may be lost: appending must wait until peers confirm where it ends.
  case recovering(length: UInt64)
  /// The base is collecting a state that indexers signed.
  case fastForwarding(String)
  /// Blocks of a view must be read to continue, but are not stored.
  case missingBlocks(view: String, indexes: [UInt64])
}

extension AutobaseObstacle: CustomStringConvertible {
  /// One line for people.
  public var description: String {
    switch self {
    case .interrupted(let reason): "the apply function, which stopped the base: \(reason)"
    case .storeFailed(let reason): "the store: \(reason)"
    case .recovering(let length): "a peer to confirm that this node's own log ends at length \(length)"
    case .fastForwarding(let wait): wait
    case .missingBlocks(let view, let indexes):
      "\(indexes.count == 1 ? "block" : "blocks") \(indexes.map { "\($0)" }.joined(separator: ", ")) of the view \(view)"
    }
  }
}

extension Autobase {
  /// What blocks the base at the moment; nil if it waits for nothing but other writers.
  public var obstacle: AutobaseObstacle? {
    if let failure { return failure }
    if isRecovering { return .recovering(length: local?.length ?? 0) }
    if let missing = missingBlocks.first { return .missingBlocks(view: missing.view, indexes: missing.blocks) }
    return fastForwardWait.map { .fastForwarding($0) }
  }
}

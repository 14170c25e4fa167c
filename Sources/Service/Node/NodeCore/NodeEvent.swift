public import ByteCoding

/// An event of a node that an operator should know of.
public enum NodeEvent: Sendable, Hashable {
  /// The node became an indexer: its log entries count as votes.
  case becameIndexer
  case ceasedToBeIndexer
  case becameWriter
  case ceasedToBeWriter
  /// The view has a new key.
  case viewMoved
  /// The base jumped from one length of the system view to another, since a quorum has signed the result.
  case fastForward(from: UInt64, to: UInt64)
  /// A peer asked for a log of the store that it may not read.
  case refusedLog(Fixed32)
  /// A node sent its first card, or a card with a new statement.
  case introduced(NodeCard)
  /// Another member has not been heard of for a while.
  case silent(NodeCard)
  /// A silent member was heard of again.
  case heardAgain(NodeCard)
  /// Something failed. The node tries again.
  case failed(RegistryFailure)
  case recovered(RegistryFailure)
}

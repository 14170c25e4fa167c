public import ByteCoding
package import HypercoreCrypto

/// The changes that a program makes for one node.
public struct ApplyResult: Sendable, Hashable {
  public struct Append: Sendable, Hashable {
    public var view: String
    public var blocks: [[UInt8]]

    public init(view: String, blocks: [[UInt8]]) {
      self.view = view
      self.blocks = blocks
    }
  }

  /// The blocks to append, in the order in which the program named the views.
  public var appends: [Append]
  public var calls: [ApplyCall]
  /// Carried out after the other calls.
  package var replacement: ApplyReplacement?

  /// Whether the result can change which nodes follow.
  var changesMembers: Bool { replacement != nil || calls.contains { $0.changesMembers } }

  /// Makes a result; by default without any change.
  public init(appends: [Append] = [], calls: [ApplyCall] = []) {
    self.appends = appends
    self.calls = calls
  }
}

/// The host call that replaces the indexers without their votes, from a final state of the system core on.
package struct ApplyReplacement: Sendable, Hashable {
  static let call = "replace-indexers"

  let indexers: [Fixed32]
  let system: Checkout

  package init(indexers: [Fixed32], system: Checkout) { (self.indexers, self.system) = (indexers, system) }
}

/// A host call: a change that a program makes to the base itself.
public enum ApplyCall: Sendable, Hashable {
  /// Adds a writer, or changes whether it is an indexer. The last indexer always stays an indexer.
  case addWriter(Fixed32, isIndexer: Bool)
  /// Removes a writer. Has no effect for the last indexer.
  case removeWriter(Fixed32)
  /// Accepts the optimistic node of a writer that is not a member.
  case ackWriter(Fixed32)
  /// Asks to continue from a signed state instead of applying the missing nodes.
  case preferFastForward
  /// Stops the base before this node, until a program can apply it.
  case interrupt(String)
}

extension ApplyCall {
  /// Whether the call can change which nodes follow.
  var changesMembers: Bool {
    switch self {
    case .addWriter, .removeWriter, .ackWriter, .interrupt: true
    case .preferFastForward: false
    }
  }
}

import AutobaseOrder
public import ByteCoding

/// Gives `apply` access to the views and members of the base. Valid only during the call.
public final class ApplyHost {
  private unowned let base: Autobase
  private let node: Node
  /// Whether the call may depend on more than the values before it, or change more than the views.
  private(set) var reachesBeyondViews = false

  init(_ base: Autobase, _ node: Node) {
    self.base = base
    self.node = node
  }

  /// The base's key.
  public var key: Fixed32 { base.key }

  /// Returns the view that was opened with this name, for writing.
  public func view(_ name: String) throws(AutobaseError) -> View { try base.view(name) }

  /// The record of a writer, including changes made by this call of `apply`.
  public func member(_ key: Fixed32) throws -> Member? {
    reachesBeyondViews = true
    return try base.system.get(key)
  }

  /// Adds a writer, or changes whether it is an indexer. A new indexer counts once its first node is linked. An
  /// application can turn the only indexer into a plain writer, after which nothing becomes final any more: check
  /// ``isRemovable(_:)`` first.
  public func addWriter(_ key: Fixed32, isIndexer: Bool = true) throws {
    reachesBeyondViews = true
    try base.system.add(key, isIndexer: isIndexer)
    base.wantedWriters.append(key)
  }

  /// Removes a writer.
  ///
  /// - Throws: ``AutobaseError/lastIndexer`` unless ``isRemovable(_:)``.
  public func removeWriter(_ key: Fixed32) throws {
    guard isRemovable(key) else { throw AutobaseError.lastIndexer }
    try base.system.remove(key)
  }

  /// Whether a writer may be removed: the only indexer may not.
  public func isRemovable(_ key: Fixed32) -> Bool {
    reachesBeyondViews = true
    return base.system.isRemovable(key)
  }

  /// Accepts the optimistic node of a writer that is not a member.
  public func ackWriter(_ key: Fixed32) throws {
    reachesBeyondViews = true
    try base.system.acknowledge(key)
  }

  /// Creates a core that pins the current position in the graph, and adds it as a writer.
  public func createAnchor() throws -> Checkout {
    reachesBeyondViews = true
    let anchor = try base.createAnchor(at: Checkout(key: node.writer.key, length: node.length))
    base.wantedWriters.append(anchor.key)
    return anchor
  }

  /// Replaces the indexers without a quorum, for a base that has lost it for good.
  ///
  /// - Parameters:
  ///   - indexers: the new indexers, in signing order.
  ///   - system: the state of the current system core from which they continue. It must already be final here, or
  ///     become final with the nodes being applied.
  /// - Returns: false, without any effect, if `system` is not such a state or if one of the indexers is not a
  ///   member with a known log.
  public func fork(indexers: [Fixed32], from system: Checkout) throws -> Bool {
    reachesBeyondViews = true
    guard try base.canFork(to: indexers, from: system) else { return false }
    base.round.fork = PendingFork(indexers: indexers, length: system.length)
    return true
  }

  /// Prefers a fast-forward to a state that other indexers signed over applying the missing nodes.
  public func preferFastForward() {
    reachesBeyondViews = true
    base.preferFastForward()
  }

  /// Stops the base. It makes no progress until it is opened with an `apply` that can handle this node.
  public func interrupt(_ reason: String) throws -> Never { throw AutobaseError.interrupted(reason) }
}

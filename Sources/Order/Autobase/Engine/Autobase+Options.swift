extension Autobase {
  /// Settings of a base.
  public struct Options: Sendable {
    /// Whether writers that are not members may write nodes, which `apply` can accept.
    public var isOptimistic: Bool
    /// Maximum number of nodes added to the graph before they are applied.
    public var nodesPerRound: Int
    /// Up to this number of writers, all of them are replicated all the time.
    public var activeWriters: Int
    /// Whether a system core created by a change of indexers after a fork names the encryption core from before the
    /// change, as versions from 7.19 on do. Version 7.18 and this library name the new one. All peers of a base
    /// must agree.
    public var linksOldEncryption: Bool
    /// Whether to fast-forward to a state that indexers signed when many nodes are missing.
    public var fastForwards: Bool
    /// Whether to drop the provisional tip when the base is opened, and apply it again.
    public var dropsTip: Bool
    /// Whether an error in `apply` closes the base, as in the reference. Otherwise only the failed call is undone.
    public var closesOnError: Bool
    /// Whether ``Autobase/advance()`` stops after one round, which stores progress early when there is much to do.
    /// Call it again while ``Autobase/isHalfway``.
    public var isStepwise: Bool
    /// Whether to download all blocks of views that were not computed here, after a fast-forward. Otherwise only
    /// blocks that were read are downloaded.
    public var downloadsViews: Bool

    /// Creates options. The defaults suit most bases.
    public init(
      isOptimistic: Bool = false, nodesPerRound: Int = 4096, activeWriters: Int = 64, linksOldEncryption: Bool = false,
      fastForwards: Bool = true, downloadsViews: Bool = true, closesOnError: Bool = false, dropsTip: Bool = false,
      isStepwise: Bool = false
    ) {
      self.isOptimistic = isOptimistic
      self.nodesPerRound = nodesPerRound
      self.activeWriters = activeWriters
      self.linksOldEncryption = linksOldEncryption
      self.fastForwards = fastForwards
      self.closesOnError = closesOnError
      self.dropsTip = dropsTip
      self.isStepwise = isStepwise
      self.downloadsViews = downloadsViews
    }
  }
}

/// How the state in memory relates to the store.
enum LifeCycle {
  /// Memory may differ from the store, for example after a failure. The next call reads the state again first.
  case stale
  /// The state is loaded, but the nodes of the stored tip are not in the graph yet.
  case loaded
  /// A passive base has read the complete state, without the repairs that a call that writes begins with.
  case seen
  /// The state is complete.
  case current
  /// The last call stopped after one round, and there may be more to do: see ``Autobase/Options/isStepwise``.
  case halfway
  /// The base is closed for good.
  case closed
}

extension Autobase {
  /// How the running call uses the state.
  enum Activity { case none, looking, writing }

  /// Whether the base is closed for good.
  public var isClosed: Bool { lifeCycle == .closed }
  /// Whether the last call stopped after one round, and there may be more to do: see ``Options/isStepwise``.
  public var isHalfway: Bool { lifeCycle == .halfway }

  /// Why `apply` stopped the base; nil if it did not. Only opening the base again ends this.
  public var interruption: String? { if case .interrupted(let reason) = failure { reason } else { nil } }

  var mayWrite: Bool { !storage.isReadOnly && activity != .looking }

  /// Closes the base: appending fails from then on, and views no longer change.
  public func close() { lifeCycle = .closed }
}

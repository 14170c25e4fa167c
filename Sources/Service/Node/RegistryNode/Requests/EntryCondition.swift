public import Registry

/// What must hold for an entry when a call writes: it is checked in the transaction of the call, after all calls before
/// it. Other nodes may change the entry at the same time.
public struct EntryCondition: Sendable {
  /// The name of the entry.
  public var name: String
  /// Throws the failure of the call when the entry, or that there is none, does not allow the call. Can be called more
  /// than once for a call that waits.
  public var check: @Sendable (Entry?) throws(RegistryFailure) -> Void

  public init(_ name: String, _ check: @escaping @Sendable (Entry?) throws(RegistryFailure) -> Void) {
    self.name = name
    self.check = check
  }
}

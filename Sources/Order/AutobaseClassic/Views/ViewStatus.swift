/// The changes that an update of a view has made.
public struct ViewStatus: Hashable, Sendable {
  /// The number of blocks that the apply calls of this update appended. Blocks that came from a remote output do not
  /// count.
  public var added: UInt64
  /// The number of blocks of the previous view that were removed or replaced.
  public var removed: UInt64

  /// Makes a status; by default that of an update without changes.
  public init(added: UInt64 = 0, removed: UInt64 = 0) {
    self.added = added
    self.removed = removed
  }

  /// The combined changes of this update and the next one. Blocks that the next one removed again do not count as
  /// added.
  public func followed(by next: ViewStatus) -> ViewStatus {
    let undone = min(next.removed, added)
    return ViewStatus(added: added - undone + next.added, removed: removed + next.removed - undone)
  }
}

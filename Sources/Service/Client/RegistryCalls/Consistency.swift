/// Which state of the database a read shows (docs/06-consistency.md).
public struct Consistency: Hashable, Sendable, CustomStringConvertible {
  /// The default: a fresh state with all writes that the node had stored before the read. If a majority does not confirm such a
  /// state in time, the read shows the node's own state, and is marked as unconfirmed.
  ///
  /// A write with this consistency follows ``WriteWait/auto``.
  public static let current = Consistency(kind: .current)
  /// All that the node has applied. What is not signed yet may still change.
  public static let local = Consistency(kind: .local)
  /// Only what a majority of the indexers has signed. It never changes, but it may be old.
  public static let signed = Consistency(kind: .signed)
  /// A signed state with every write that was signed before the read began. The node asks a majority of the indexers.
  public static let fresh = Consistency(kind: .fresh)
  /// The consistency of a caller that waits for signatures. A read waits until all that the node has is signed, and is
  /// then fresh. A write that would change nothing is checked against such a state. If too few indexers support quorum
  /// reads, a signed state is enough.
  package static let settled = Consistency(kind: .settled)

  private enum Kind: String { case current, local, signed, fresh, settled }
  private let kind: Kind

  /// The name of the level, as users write it.
  public var description: String { kind.rawValue }
}

extension Consistency {
  package static let all: [Consistency] = [.current, .local, .signed, .fresh]

  package struct UnknownName: Error, CustomStringConvertible {
    package var description: String { "expected current, local, signed or fresh" }
  }

  package init(named name: String) throws(UnknownName) {
    guard let known = Self.all.first(where: { $0.description == name }) else { throw UnknownName() }
    self = known
  }
}

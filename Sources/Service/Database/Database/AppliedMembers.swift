package import Autobase
package import ByteCoding

/// The writers of the base at a position in its order, as far as the view depends on them: operations of removed and
/// unknown writers have no effect, and the last indexer cannot be removed.
///
/// The writer of the first node founds the base. An added indexer counts as an indexer from its first node on.
package struct AppliedMembers: Hashable {
  package private(set) var members: Set<Fixed32> = []
  private var indexers: Set<Fixed32> = []
  /// Members that become indexers with their next node.
  private var pending: Set<Fixed32> = []
  /// Writers with at least one applied node.
  package private(set) var known: Set<Fixed32> = []

  package init() {}

  package init(_ state: SignedStart.State) {
    members = Set(state.members.filter { !$0.value.isRemoved }.keys)
    known = Set(state.members.filter { $0.value.length > 0 }.keys)
    (indexers, pending) = (Set(state.info.indexers.map(\.key)), Set(state.info.pendingIndexers))
  }

  /// Records the writer of the next node.
  ///
  /// - Returns: whether the writer is a member.
  package mutating func link(_ writer: Fixed32) -> Bool {
    if known.isEmpty { members.insert(writer) }
    guard members.contains(writer) else { return false }
    if known.isEmpty || pending.remove(writer) != nil { indexers.insert(writer) }
    known.insert(writer)
    return true
  }

  mutating func addIndexer(_ key: Fixed32) {
    members.insert(key)
    if known.contains(key) { indexers.insert(key) } else { pending.insert(key) }
  }

  mutating func addPlainWriter(_ key: Fixed32) {
    members.insert(key)
    indexers.remove(key)
  }

  mutating func remove(_ key: Fixed32) {
    members.remove(key)
    indexers.remove(key)
  }

  /// An order does not show which state of the system a replacement names, so it counts if its indexers could be ones.
  mutating func replaceIndexers(by keys: [Fixed32]) -> Bool {
    guard !keys.isEmpty, members.intersection(known).isSuperset(of: keys) else { return false }
    (indexers, pending) = (Set(keys), [])
    return true
  }

  package func isRemovable(_ key: Fixed32) -> Bool { indexers != [key] }
}

extension AppliedMembers: CompactEncodable, CompactDecodable {
  private static let parts: [any WritableKeyPath<AppliedMembers, Set<Fixed32>> & Sendable] = [
    \.members, \.indexers, \.pending, \.known,
  ]

  package func encode(into writer: inout Writer) {
    for part in Self.parts {
      writer.uint(UInt64(self[keyPath: part].count))
      for key in self[keyPath: part].sorted() { writer.fixed32(key) }
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    for part in Self.parts {
      for _ in 0..<(try reader.count(minimumSize: 32)) { self[keyPath: part].insert(try reader.fixed32()) }
    }
  }
}

/// Applies membership changes of the registry's rule to a ``AppliedMembers``.
package final class MembershipHost: RegistryHost {
  package var membership: AppliedMembers

  package init(_ membership: AppliedMembers) { self.membership = membership }

  package func addIndexer(_ key: Fixed32) { membership.addIndexer(key) }
  package func addPlainWriter(_ key: Fixed32) { membership.addPlainWriter(key) }
  package func replaceIndexers(by keys: [Fixed32], from system: Checkout) -> Bool {
    membership.replaceIndexers(by: keys)
  }
  package func removeWriter(_ key: Fixed32) { membership.remove(key) }
  package func isRemovable(_ key: Fixed32) -> Bool { membership.isRemovable(key) }
}

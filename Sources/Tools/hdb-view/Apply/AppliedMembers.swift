import CompactEncoding
import HypercoreCrypto
import Registry

/// The writers of the base at a position in its order, as far as the view depends on them: operations of removed and
/// unknown writers have no effect, and the last indexer cannot be removed.
///
/// The writer of the first node founds the base. An added indexer counts as an indexer from its first node on.
struct AppliedMembers: Hashable {
  private(set) var members: Set<Fixed32> = []
  private var indexers: Set<Fixed32> = []
  /// Members that become indexers with their next node.
  private var pending: Set<Fixed32> = []
  /// Writers with at least one applied node.
  private(set) var known: Set<Fixed32> = []

  /// Records the writer of the next node.
  ///
  /// - Returns: whether the writer is a member.
  mutating func link(_ writer: Fixed32) -> Bool {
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

  func isRemovable(_ key: Fixed32) -> Bool { indexers != [key] }
}

extension AppliedMembers: CompactEncodable, CompactDecodable {
  private static let parts: [any WritableKeyPath<AppliedMembers, Set<Fixed32>> & Sendable] = [
    \.members, \.indexers, \.pending, \.known,
  ]

  func encode(into writer: inout Writer) {
    for part in Self.parts {
      writer.uint(UInt64(self[keyPath: part].count))
      for key in self[keyPath: part].sorted() { writer.fixed32(key) }
    }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    for part in Self.parts {
      for _ in 0..<(try reader.count(minimumSize: 32)) { self[keyPath: part].insert(try reader.fixed32()) }
    }
  }
}

/// Applies membership changes of the registry's rule to a ``AppliedMembers``.
final class MembershipHost: RegistryHost {
  var membership: AppliedMembers

  init(_ membership: AppliedMembers) { self.membership = membership }

  func addIndexer(_ key: Fixed32) { membership.addIndexer(key) }
  func addPlainWriter(_ key: Fixed32) { membership.addPlainWriter(key) }
  func replaceIndexers(by keys: [Fixed32], from system: Checkout) -> Bool { membership.replaceIndexers(by: keys) }
  func removeWriter(_ key: Fixed32) { membership.remove(key) }
  func isRemovable(_ key: Fixed32) -> Bool { membership.isRemovable(key) }
}

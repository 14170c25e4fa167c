import Autobase
package import ByteCoding
import Corestore

/// The server keys of the members that send no cards, such as JavaScript nodes. A private node knows every other member
/// by the server key in that member's card.
///
/// An operator names such a key with `add-writer --server-key`. The keys are in no log, because the workshop's node
/// exits at any operation that could carry them, and because a member that is locked out may be needed to sign its own
/// admission. So each node stores the keys, and members pass them on (docs/reference/formats/members.md).
package struct ServerKeys: Sendable, Hashable {
  private struct Entry: Hashable, Comparable {
    /// Orders the keys that were named for one member: the time, or the former rank plus one if that is more. A guess has
    /// the rank 0.
    let rank: UInt64
    let server: Fixed32

    static func < (a: Entry, b: Entry) -> Bool { (a.rank, a.server) < (b.rank, b.server) }
  }

  private var entries: [Fixed32: Entry] = [:]

  package init() {}

  package var isEmpty: Bool { entries.isEmpty }

  /// The key that an operator has named for a member.
  package func named(for writer: Fixed32) -> Fixed32? { entries[writer].flatMap { $0.rank > 0 ? $0.server : nil } }

  /// For a member without a named key, the peer from which this node gets the member's log. That peer may only relay
  /// the log, so a guess admits nobody by itself, and is not passed on.
  package func guess(for writer: Fixed32) -> Fixed32? { entries[writer].flatMap { $0.rank == 0 ? $0.server : nil } }

  /// - Parameter time: in milliseconds since 1970.
  package mutating func name(_ server: Fixed32, for writer: Fixed32, at time: UInt64) {
    let (next, isAtLimit) = (entries[writer]?.rank ?? 0).addingReportingOverflow(1)
    entries[writer] = Entry(rank: isAtLimit ? .max : max(time, next), server: server)
  }

  package mutating func setGuess(_ server: Fixed32?, for writer: Fixed32) {
    if named(for: writer) == nil { entries[writer] = server.map { Entry(rank: 0, server: $0) } }
  }

  /// The named keys of some members, without the guesses.
  package func named(among writers: [Fixed32]) -> ServerKeys {
    var part = ServerKeys()
    part.entries = entries.filter { $0.value.rank > 0 && writers.contains($0.key) }
    return part
  }

  /// Keeps the later key for each member. The order of merges does not matter.
  package mutating func merge(_ other: ServerKeys) { entries.merge(other.entries, uniquingKeysWith: max) }
}

extension ServerKeys: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(UInt64(entries.count))
    for (key, entry) in entries.sorted(by: { $0.key < $1.key }) {
      writer.fixed32(key)
      writer.uint(entry.rank)
      writer.fixed32(entry.server)
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    for _ in 0..<(try reader.count(minimumSize: 65)) {
      let key = try reader.fixed32()
      entries[key] = Entry(rank: try reader.uint(), server: try reader.fixed32())
    }
  }
}

extension RegistryNode {
  private static let serverKeysName = "hypertools/server-keys"

  package func serverKeys() throws -> ServerKeys { try kept(Self.serverKeysName) ?? ServerKeys() }

  /// Changes the stored keys. Takes the store's write lock only if the change has an effect.
  package func changeServerKeys(_ change: (inout ServerKeys) -> Void) throws {
    func changed() throws -> ServerKeys? {
      let old = try serverKeys()
      var new = old
      change(&new)
      return new == old ? nil : new
    }
    guard try changed() != nil else { return }
    try store.write { try changed().map { try keep($0, as: Self.serverKeysName) } }
  }

  /// The other members whose server key neither a card nor an operator has named, each with this node's guess. In a
  /// private database, these members get in only by a grant, by a node's own permissions, or by `--peer`.
  package func membersWithoutServerKey() throws -> [(writer: Fixed32, guess: Fixed32?)] {
    let keys = try serverKeys()
    return try members().filter { key, member in
      try !member.isRemoved && key != localKey && keys.named(for: key) == nil && card(of: key) == nil
    }.map { ($0.key, keys.guess(for: $0.key)) }
  }
}

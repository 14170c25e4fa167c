import Autobase
package import ByteCoding

/// The other members of a registry as their cards describe them, or the ``ServerKeys`` for those without cards.
package struct Roster: Sendable {
  package private(set) var cards: [NodeCard] = []
  /// The members that have sent no card.
  private(set) var cardless: [Fixed32] = []
  private(set) var serverKeys = ServerKeys()
  /// The server keys of removed members.
  package private(set) var removed: Set<Fixed32> = []

  package init() {}

  /// Rereads the members. Until their list has arrived, the indexers and the previously known members count.
  package mutating func update(_ driver: NodeDriver) throws { try update(driver.node, card: driver.card) }

  /// The same without a running node.
  ///
  /// - Parameter card: returns the newest card of a writer.
  mutating func update(_ node: RegistryNode, card: (Fixed32) -> NodeCard?) throws {
    let (present, former) = try node.base.reading {
      // A removed indexer still votes until its removal is final.
      let indexers = node.base.activeIndexers + node.base.info.indexers.map(\.key)
      do {
        let members = try node.members()
        return (Set(indexers + members.filter { !$0.member.isRemoved }.map(\.key)), members.map(\.key))
      } catch RegistryNodeError.membersUnknown { return (Set(indexers + cards.map(\.writer) + cardless), [Fixed32]()) }
    }
    let others = present.subtracting([node.localKey].compactMap(\.self)).sorted()
    cards = others.compactMap(card)
    cardless = others.filter { writer in !cards.contains { $0.writer == writer } }
    serverKeys = try node.serverKeys()
    if !former.isEmpty {
      removed = Set(
        former.filter { !present.contains($0) }.compactMap { card($0)?.server ?? serverKeys.named(for: $0) })
    }
  }

  /// Whether a key belongs to a member's server, or to the tools on a member's store.
  package func has(_ key: Fixed32) -> Bool { servers.contains(key) || cards.contains { $0.contact?.tools == key } }

  var servers: [Fixed32] { cards.map(\.server) + cardless.compactMap(serverKeys.named(for:)) }

  /// Whether a key seems to be the server key of a member for which nobody has named one.
  func guesses(_ key: Fixed32) -> Bool { cardless.contains { serverKeys.guess(for: $0) == key } }

  package var privacy: Privacy { cards.compactMap(\.contact?.privacy).max() ?? Privacy() }
}

import Autobase
public import ByteCoding
import Corestore
import Hypercore

/// Stores the last card of each member beside its log, so that its name is known even when no node is running.
extension RegistryNode {
  private static let cardKey = "hypertools/card"

  /// The last card of the node that writes a log; nil when it never sent one, like the nodes of other programs.
  public func card(of writer: Fixed32) throws -> NodeCard? { try Self.card(of: writer, in: store, registry: base.key) }

  static func card(of writer: Fixed32, in store: Corestore, registry: Fixed32) throws -> NodeCard? {
    let logs = store.namespace(Self.namespace)
    guard try logs.has(key: writer),
      let bytes = try logs.get(key: writer, isReadOnly: true).userData(Self.cardKey),
      let sealed = try? SealedCard(decoding: bytes), sealed.writer == writer
    else { return nil }
    return NodeCard(sealed, registry: registry)
  }

  /// Stores the cards of writers whose logs are stored. The commit does not wait for the disk, since peers send cards
  /// again.
  ///
  /// - Returns: the cards that were stored.
  func save(_ cards: [NodeCard]) throws -> [NodeCard] {
    let logs = store.namespace(Self.namespace)
    let known = try cards.filter { try logs.has(key: $0.writer) }
    guard !known.isEmpty else { return [] }
    try store.write(durability: .relaxed) {
      for card in known { try logs.get(key: card.writer).setUserData(Self.cardKey, card.sealed.encoded()) }
    }
    return known
  }
}

import ByteCoding
import Corestore
import Hypercore
import NodeCore

/// Stores a node's ``LastUses``, and shares them with its peers.
final class UseExchange {
  private(set) var all: LastUses
  /// When to call ``save(at:)``.
  private(set) var nextDeadline: UInt64?
  private var saveTime: UInt64 = 0
  private let node: RegistryNode
  private let cards: CardExchange

  private static let key = "hypertools/uses"

  init(_ node: RegistryNode, _ cards: CardExchange) {
    (self.node, self.cards, all) = (node, cards, (try? node.kept(Self.key)) ?? LastUses())
  }

  func greet(_ peer: CardPeer) { if !all.times.isEmpty { peer.send(.uses) { $0.value(all) } } }

  func hear(_ uses: LastUses, from source: CardPeer? = nil) {
    guard case let updates = all.merge(uses, at: node.store.context.clock()), !updates.times.isEmpty else { return }
    for peer in cards.peers where peer !== source { peer.send(.uses) { $0.value(updates) } }
    // A long list is written less often.
    nextDeadline = saveTime + UInt64(all.times.count) * 3
  }

  /// Saves the times when due. After a store error, the next use schedules another attempt.
  func save(at now: UInt64) {
    guard nextDeadline ?? .max <= now else { return }
    (nextDeadline, saveTime) = (nil, now)
    try? node.store.write(durability: .relaxed) { try node.keep(all, as: Self.key) }
  }
}

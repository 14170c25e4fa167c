import Autobase
package import ByteCoding
package import Corestore
import Hypercore
import HypercoreCrypto
import Replication
import StoreToolKit
import ToolKit

/// Gives a job the cores of a base as ``BaseCores`` finds them, and takes part in the base's wakeup protocol, so that it hears of
/// writers with news, and new nodes hear of them from it.
package final class WholeBase {
  /// The user data of the founder's log with the writers that only announcements have named.
  private static let announcedKey = "hypertools/announced"
  /// Nodes tell of new writers only when they are asked.
  private static let lookupMilliseconds: UInt64 = TimeScale.scaled(5_000)

  private let store: Corestore
  private let founder: Hypercore
  private let topic: WakeupTopic
  /// Whether a node keeps the base in this store. It computes the views, so they are only served.
  private let isOfNode: Bool
  private let keyText: (Fixed32) -> String
  private var cores: BaseCores
  private var logs: [Fixed32: Hypercore] = [:]
  private var announced: [Checkout] = []
  private var remembered: [Fixed32] = []
  private var unreadable: Set<Fixed32> = []
  private(set) var nextLookup: UInt64 = 0

  package init(
    _ key: Fixed32, encryptionKey: Fixed32?, in store: Corestore, keyText: @escaping (Fixed32) -> String
  ) throws {
    (self.store, self.keyText, topic) = (store, keyText, WakeupTopic(secret: key))
    founder = try store.get(key: key)
    isOfNode = try founder.userData(UserDataKey.referrer) == key.bytes
    cores = BaseCores(key, encryptionKey: try encryptionKey ?? founder.baseEncryptionKey())
    let earlier = try founder.userData(Self.announcedKey).flatMap { try? WakeupList(decoding: $0) }?.writers ?? []
    remembered = earlier.map(\.key)
    cores.hear(earlier)
    // No signed state need list the writer of this store yet.
    if let own = try founder.userData(UserDataKey.local).flatMap({ Fixed32($0) }) {
      cores.hear([Checkout(key: own, length: 0)])
    }
  }

  func join(_ replicator: StoreReplicator) {
    topic.onLookup = { [unowned self] peer, _ in peer.announce(announced) }
    topic.onPeer = { [unowned self] peer, change in if change == .active { peer.announce(announced) } }
    topic.onAnnounce = { [unowned self] _, writers in cores.hear(writers) }
    replicator.add(topic)
  }

  /// Asks the peers for writers with news, if that is due.
  func lookUp(at now: UInt64) -> Bool {
    guard now >= nextLookup else { return false }
    nextLookup = now + Self.lookupMilliseconds
    topic.lookup()
    return true
  }

  /// Reads what has arrived.
  ///
  /// - Returns: the goals for all cores; none if nothing has changed.
  func update() throws -> [ReplicationGoal] {
    guard try cores.update({ try log($0) }) else { return [] }
    let before = Set(exchange(&announced, with: cores.announcement))
    topic.announce(announced.filter { !before.contains($0) })
    try remember()
    for core in cores.all where core.isReferenced {
      guard let block = core.unreadableBlock, unreadable.insert(core.key).inserted else { continue }
      Messages.warning(
        "this copy of the base may lack some logs: block \(block) of the \(core.role.rawValue) "
          + "log \(keyText(core.key)) may refer to other logs, but cannot be read")
      Messages.hint("a newer version of hypertools may be able to read the block")
    }
    let needed = cores.neededLengths
    return try cores.all.map { try goal($0, leastLength: needed[$0.key]) }
  }

  private func log(_ key: Fixed32) throws -> Hypercore {
    if let log = logs[key] { return log }
    let log = try store.get(key: key)
    logs[key] = log
    return log
  }

  private func goal(_ core: BaseCores.Core, leastLength: UInt64?) throws -> ReplicationGoal {
    let log = try log(core.key)
    let isComputed = isOfNode && core.role != .writer
    let isForeign = !core.isReferenced && core.unreadableBlock != nil
    // What a compaction of this store has given up must not come back.
    let start = try log.cut().start
    let blocks: DownloadPolicy = start == 0 ? .everything : .ranges([start..<DownloadArgument.end])
    var goal = ReplicationGoal(
      log, text: keyText(core.key), isExplicit: true, policy: isComputed || isForeign ? .none : blocks)
    // The core that a base has before its first entry is applied stays empty.
    let isGenesis = core.role == .system && log.manifest?.signers.isEmpty == true
    goal.part = .init(
      role: core.role.rawValue, isFormer: core.role != .writer && leastLength == nil,
      leastLength: isComputed || isGenesis ? nil : leastLength)
    return goal
  }

  /// A later run must serve these writers, too, even if no peer is left that announces them.
  private func remember() throws {
    let unreferenced = Set(cores.all.filter { !$0.isReferenced }.map(\.key))
    let writers = announced.filter { unreferenced.contains($0.key) }
    guard exchange(&remembered, with: writers.map(\.key)) != remembered else { return }
    try founder.setUserData(Self.announcedKey, writers.isEmpty ? nil : WakeupList(writers).encoded())
  }

  /// Whether logs of the base cannot be read, so that others may be missing.
  var hasUnreadableLogs: Bool { !unreadable.isEmpty }
}

import ByteCoding
import Corestore
import HypercoreCrypto
import Protomux
import RegistryCalls
import RegistryNode
import Transport

/// Decides who is let in to a node (docs/access.md): everybody, or in a private registry the members and those that the
/// operator has named. A stranger gets a ``Doorman`` instead of logs and cards. A connection ends when the decision about
/// its key changes, so each has the right parts for all its life.
///
/// Use it only on the event loop.
final class Gate {
  private(set) var roster = Roster()
  private(set) var privacy: Privacy
  /// The nodes that count as members before their cards or the list of members have arrived.
  var vouched: Set<Fixed32> = []
  private let driver: NodeDriver
  private let rights: Rights
  private let ownKeys: Set<Fixed32>
  private var watches: [Watch] = []

  init(_ driver: NodeDriver, _ rights: Rights, ownKeys: Set<Fixed32>) throws {
    (self.driver, self.rights, self.ownKeys, privacy) = (driver, rights, ownKeys, try driver.node.privacy())
    update()
  }

  /// For each call, and so without a look at the files.
  func knows(_ key: Fixed32) -> Bool { admits(key, rights.last.rights) }

  private func admits(_ key: Fixed32, _ rights: RegistryRights) -> Bool {
    !privacy.isPrivate || ownKeys.contains(key) || roster.has(key) || rights.names(key)
      || vouched.contains(key) && !roster.removed.contains(key)
  }

  /// Decides about a new connection.
  ///
  /// - Returns: the decision, and a part that must be among those of the connection.
  func open(_ connection: Connection, with peer: Peer) -> (isAdmitted: Bool, watch: any ConnectionPart) {
    followStore()
    if privacy.isPrivate, !admits(peer.publicKey, rights.current.rights) { update() }
    let watch = Watch(connection, peer.publicKey, isAdmitted: knows(peer.publicKey))
    watches.append(watch)
    return (watch.isAdmitted, watch)
  }

  /// Follows the store, the cards and the rights.
  func review() {
    update()
    watches.removeAll { $0.connection == nil }
    let rights = rights.current.rights
    for watch in watches where watch.isAdmitted != admits(watch.key, rights) { watch.connection?.close() }
  }

  /// The same, if another process has changed whether the registry is private.
  func followStore() { if (try? driver.node.privacy()) ?? privacy > privacy { review() } }

  /// While the store fails, the last decisions hold.
  private func update() {
    let node = driver.node
    try? roster.update(driver)
    privacy = max(privacy, roster.privacy, (try? node.privacy()) ?? privacy)
    rights.setPrivate(privacy.isPrivate)
    driver.cards.contact.privacy = privacy
    if privacy != Privacy(), !node.store.isWrittenByOthers { try? node.adopt(privacy) }
  }

  private final class Watch: ConnectionPart {
    private(set) weak var connection: Connection?
    let key: Fixed32
    let isAdmitted: Bool

    init(_ connection: Connection, _ key: Fixed32, isAdmitted: Bool) {
      (self.connection, self.key, self.isAdmitted) = (connection, key, isAdmitted)
    }

    func answer(_ key: PairKey, on connection: Connection) -> Bool { false }
    func owns(_ channel: MuxChannel) -> Bool { false }
    func handle(_ event: MuxEvent, on connection: Connection) {}
    func closed(_ reason: TransportError) { connection = nil }
  }
}

import Autobase
package import ByteCoding
import Corestore
import HypercoreCrypto
import RegistryCalls

/// Decides which peers and callers a node admits (docs/07-access.md): everybody, or in a private registry the members and
/// the keys that the operator has named. Others get neither logs nor cards. A connection is closed when the decision
/// about its key changes, so its channels never have to change while it is open.
package final class ConnectionGate {
  /// The decision about one connection. The gate watches it for as long as the connection keeps it.
  package final class Pass {
    package let isAdmitted: Bool
    fileprivate let key: Fixed32
    /// Whether the node admitted everybody when the connection began.
    fileprivate let isFree: Bool
    fileprivate let close: () -> Void

    fileprivate init(_ key: Fixed32, isAdmitted: Bool, isFree: Bool, close: @escaping () -> Void) {
      (self.key, self.isAdmitted, self.isFree, self.close) = (key, isAdmitted, isFree, close)
    }
  }

  private struct Watch { weak var pass: Pass? }

  package private(set) var roster = Roster()
  private var privacy: Privacy
  /// The server keys that count as members before their cards or the list of members have arrived.
  package var vouched: Set<Fixed32> = []
  /// What the node knew of its registry before it may have lost its database.
  private var remembered: ClusterIdentity
  /// Whether the node cannot tell if the registry is private; see `RegistryNode.knownPrivacy()`.
  private var isPrivacyUnknown: Bool
  private var successors = Successors()
  /// What ``followCards()`` has last acted on.
  private var heard = (privacy: Privacy(), memberCount: UInt64(0), cardCount: 0)
  private let driver: NodeDriver
  private let rights: Rights
  private let ownKeys: Set<Fixed32>
  private var watches: [Watch] = []

  package init(_ driver: NodeDriver, _ rights: Rights, ownKeys: Set<Fixed32>) throws {
    (self.driver, self.rights, self.ownKeys, privacy) = (driver, rights, ownKeys, try driver.node.privacy())
    remembered = driver.node.identity
    isPrivacyUnknown = remembered.privacy == nil
    driver.cards.onServerKeys = { [weak self] in self?.hear($0, from: $1.remotePublicKey) }
    driver.cards.wasRemoved = { [weak self] in self?.roster.removed.contains($0) == true }
    update()
  }

  /// Whether only known keys may call: the registry is private, or the node cannot tell.
  private var refusesCallers: Bool { privacy.isPrivate || isPrivacyUnknown }

  /// Whether only known keys are admitted as peers. A new node has no data yet, and must admit unknown peers: any of them
  /// may be the member that brings the setting.
  private var isClosed: Bool {
    privacy.isPrivate || isPrivacyUnknown && (driver.node.base.info.members > 0 || driver.node.base.isRecovering)
  }

  /// Whether a caller may use a method. This runs for each call, so it does not reload the permissions files.
  package func admits(_ key: Fixed32, calling method: NodeMethod?) -> Bool {
    !refusesCallers || method?.isOpenToStrangers == true || knows(key, rights.last.rights)
  }

  private func admits(_ key: Fixed32, _ rights: RegistryRights) -> Bool { !isClosed || knows(key, rights) }

  /// Whether a key would be admitted even if the registry were private.
  package func knows(_ key: Fixed32) -> Bool {
    // The member may have been added since the last review.
    if !roster.has(key) { try? roster.update(driver) }
    return knows(key, rights.last.rights)
  }

  private func knows(_ key: Fixed32, _ rights: RegistryRights) -> Bool {
    ownKeys.contains(key) || roster.has(key) || rights.names(key) || outlastsGrant(key)
      || (vouched.contains(key) || successors.has(key, at: driver)
        || driver.node.base.isRecovering && remembered.members.contains(key))
        && !roster.removed.contains(key)
  }

  /// Whether a key stays admitted although its grant has expired. A member without cards may get in by that grant alone,
  /// and its vote may be needed to sign a new grant.
  private func outlastsGrant(_ key: Fixed32) -> Bool { roster.guesses(key) && rights.last.hasLapsed(key) }

  /// Stores the server keys that a member has sent. If the store fails, the member's next round of cards brings them again.
  private func hear(_ keys: ServerKeys, from sender: Fixed32?) {
    guard roster.cards.contains(where: { $0.server == sender }), !driver.node.store.isWrittenByOthers else { return }
    try? driver.node.changeServerKeys { $0.merge(keys.named(among: roster.cardless)) }
  }

  /// Stores from which peer the log of each member without cards comes. If the store fails, the next review tries again.
  private func guessServerKeys() {
    guard isClosed, !roster.cardless.isEmpty, let peers = driver.peers, !driver.node.store.isWrittenByOthers else {
      return
    }
    try? driver.node.changeServerKeys { keys in
      for writer in roster.cardless {
        let present = keys.guess(for: writer)
        let isRelied = present.map(outlastsGrant) == true
        keys.setGuess(peers.plainHolders(of: writer).guess(after: present, isRelied: isRelied), for: writer)
      }
    }
  }

  /// Decides about a new connection.
  ///
  /// - Parameter close: ends the connection.
  package func open(to key: Fixed32, close: @escaping () -> Void) -> Pass {
    followStore()
    // The roster of the last review may lack a new member, or have one that was removed since.
    if isClosed { update() }
    let isAdmitted = admits(key, isClosed ? rights.current.rights : rights.last.rights)
    let pass = Pass(key, isAdmitted: isAdmitted, isFree: !isClosed, close: close)
    watches.append(Watch(pass: pass))
    return pass
  }

  /// Rereads the store, the cards and the permissions, and closes the connections whose admission has changed.
  package func review() {
    guessServerKeys()
    update()
    watches.removeAll { $0.pass == nil }
    let rights = rights.current.rights
    for pass in watches.compactMap(\.pass) where pass.isAdmitted != admits(pass.key, rights) { pass.close() }
  }

  /// Calls ``review()`` if another process has changed whether the registry is private.
  package func followStore() {
    let node = driver.node
    if (try? node.privacy()) ?? privacy > privacy || isPrivacyUnknown && !node.isPrivacyUnknown { review() }
  }

  /// Acts on a new member or card without waiting for the next review. A new node must turn private before it has any
  /// data to serve. It must also save the members at once: if it lost its database without them, it would join a
  /// restore drill.
  package func followCards() {
    let cards = driver.cards.table.entries.values
    let highest = cards.lazy.compactMap(\.card.contact?.privacy).max() ?? privacy
    let new = (highest, driver.node.base.info.members, cards.count)
    guard exchange(&heard, with: new) != new else { return }
    if highest > privacy || isPrivacyUnknown { return review() }
    followStore()
    update()
  }

  /// Updates the roster and the privacy setting, and saves them. While the store fails, the last values apply.
  private func update() {
    let node = driver.node
    try? roster.update(driver)
    driver.cards.serverKeys = roster.serverKeys.named(among: roster.cardless)
    privacy = max(privacy, roster.privacy, (try? node.privacy()) ?? privacy)
    let rejections = Rejections(at: driver, roster, vouched: vouched)
    privacy = rejections.closing(privacy)
    rejections.note()
    successors.update(driver, hasMajority: rejections.isAdmittedByMajority)
    // No member can tell such a node the setting. Store it as private, since backups do not record that it is unknown.
    if node.isMistakenForFounder { privacy = privacy.turned(private: true) }
    if isPrivacyUnknown { isPrivacyUnknown = !privacy.isPrivate && node.isPrivacyUnknown && !seesPublicDatabase }
    if let isExcluded = try? isClosed && node.base.reading(node.isExcluded) { rights.setExcluded(isExcluded) }
    // The list of members is whole only in a node that has its log, and has read the cards.
    let isPartial = node.base.isRecovering || roster.servers.isEmpty && roster.removed.isEmpty
    let members = isPartial ? remembered.members : roster.servers
    if !isPrivacyUnknown, (privacy, members) != (remembered.privacy, remembered.members),
      (try? node.saveIdentity(privacy, members: members)) != nil
    {
      (remembered.privacy, remembered.members) = (privacy, members)
    }
    rights.setPrivacy(refusesCallers ? .private : privacy)
    // `registry-admin privacy` waits for the next card.
    if exchange(&driver.cards.contact.privacy, with: privacy) != privacy { driver.cards.renewSoon() }
    driver.cards.isPrivacyUnknown = isPrivacyUnknown
    guard !isPrivacyUnknown, (try? node.privacy()) != privacy || node.awaitsPrivacy else { return }
    if !node.store.isWrittenByOthers { try? node.adopt(privacy) }
  }

  /// Whether a peer shows that the database is public: by its card, or by serving the log of a member without cards, as
  /// a JavaScript node does for everybody. A node without data waits, since it cannot tell members from strangers yet.
  private var seesPublicDatabase: Bool {
    guard driver.node.base.info.members > 0, let peers = driver.peers else { return false }
    if driver.cards.hearsOfPublicDatabase { return true }
    guard !driver.node.base.isRecovering else { return false }
    // A reader that has got in by a permission may have a whole copy, too.
    let witnesses = vouched.union(roster.servers + watches.compactMap(\.pass).filter(\.isFree).map(\.key))
    return roster.cardless.lazy.flatMap(peers.plainHolders).contains { $0.isSource && witnesses.contains($0.server) }
  }
}

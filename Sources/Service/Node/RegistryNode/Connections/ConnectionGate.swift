import Autobase
package import ByteCoding
import Corestore
import HypercoreCrypto
import RegistryCalls

/// Decides who is let in to a node (docs/access.md): everybody, or in a private registry the members and those that the
/// operator has named. A stranger gets neither logs nor cards. A connection ends when the decision about its key changes, so
/// each has the right parts for all its life.
package final class ConnectionGate {
  /// The decision about one connection. The gate watches it for as long as the connection keeps it.
  package final class Pass {
    package let isAdmitted: Bool
    fileprivate let key: Fixed32
    fileprivate let close: () -> Void

    fileprivate init(_ key: Fixed32, isAdmitted: Bool, close: @escaping () -> Void) {
      (self.key, self.isAdmitted, self.close) = (key, isAdmitted, close)
    }
  }

  private struct Watch { weak var pass: Pass? }

  package private(set) var roster = Roster()
  private var privacy: Privacy
  /// The nodes that count as members before their cards or the list of members have arrived.
  package var vouched: Set<Fixed32> = []
  /// What the node knew of its registry before it may have lost its database.
  private var remembered: ClusterIdentity
  /// What ``followCards()`` has seen last.
  private var heard = (privacy: Privacy(), memberCount: UInt64(0))
  private let driver: NodeDriver
  private let rights: Rights
  private let ownKeys: Set<Fixed32>
  private var watches: [Watch] = []

  package init(_ driver: NodeDriver, _ rights: Rights, ownKeys: Set<Fixed32>) throws {
    (self.driver, self.rights, self.ownKeys, privacy) = (driver, rights, ownKeys, try driver.node.privacy())
    remembered = driver.node.identity
    update()
  }

  /// In doubt, the node lets no stranger in.
  private var isClosed: Bool { privacy.isPrivate || remembered.privacy == nil }

  /// Whether a caller may use a method. For each call, and so without a look at the files.
  package func admits(_ key: Fixed32, calling method: NodeMethod?) -> Bool {
    !isClosed || method?.isOpenToStrangers == true || admits(key, rights.last.rights)
  }

  private func admits(_ key: Fixed32, _ rights: RegistryRights) -> Bool {
    !isClosed || ownKeys.contains(key) || roster.has(key) || rights.names(key)
      || (vouched.contains(key) || driver.node.base.isRecovering && remembered.members.contains(key))
        && !roster.removed.contains(key)
  }

  /// Decides about a new connection.
  ///
  /// - Parameter close: ends the connection.
  package func open(to key: Fixed32, close: @escaping () -> Void) -> Pass {
    followStore()
    // The roster of the last round may lack a new member, or have one that was removed since.
    if isClosed { update() }
    let pass = Pass(key, isAdmitted: admits(key, isClosed ? rights.current.rights : rights.last.rights), close: close)
    watches.append(Watch(pass: pass))
    return pass
  }

  /// Follows the store, the cards and the rights.
  package func review() {
    update()
    watches.removeAll { $0.pass == nil }
    let rights = rights.current.rights
    for pass in watches.compactMap(\.pass) where pass.isAdmitted != admits(pass.key, rights) { pass.close() }
  }

  /// The same, if another process has changed whether the registry is private.
  package func followStore() { if (try? driver.node.privacy()) ?? privacy > privacy { review() } }

  /// The same, if a card says so and may be a member's by now. A new node must be private before it has anything to show.
  package func followCards() {
    let highest = driver.cards.table.entries.values.lazy.compactMap(\.card.contact?.privacy).max() ?? privacy
    guard highest > privacy, case let new = (highest, driver.node.base.info.members), exchange(&heard, with: new) != new
    else { return }
    review()
  }

  /// While the store fails, the last decisions hold.
  private func update() {
    let node = driver.node
    try? roster.update(driver)
    privacy = max(privacy, roster.privacy, (try? node.privacy()) ?? privacy)
    // No member can tell such a node, and the doubt alone would not reach its backups.
    if node.isMistakenForFounder { privacy = privacy.turned(private: true) }
    if remembered.privacy == nil { remembered = node.identity }
    // The list of members is whole only in a node that has its log, and has read the cards.
    let isPartial = node.base.isRecovering || roster.cards.isEmpty && roster.removed.isEmpty
    let members = isPartial ? remembered.members : roster.cards.map(\.server)
    if remembered.privacy != nil || !roster.cards.isEmpty,
      (privacy, members) != (remembered.privacy, remembered.members),
      (try? node.saveIdentity(privacy, members: members)) != nil
    {
      (remembered.privacy, remembered.members) = (privacy, members)
    }
    rights.setPrivate(isClosed)
    driver.cards.contact.privacy = privacy
    if (try? node.privacy()) != privacy, !node.store.isWrittenByOthers { try? node.adopt(privacy) }
  }
}

import ByteCoding
import RegistryNode

/// Keeps a node's `LastBackup` the same in its store's file and in its card, and adds what the members' cards say.
struct BackupRelay {
  private var known = LastBackup()

  mutating func tick(_ host: NodeHost) {
    let (base, directory) = (host.registryKey, host.directory)
    let stored = LastBackup.read(of: base, in: directory)
    known.merge(stored)
    for card in host.gate.roster.cards { known.merge(card.capabilities?.lastBackup ?? LastBackup()) }
    host.jobs?.add(to: &known)
    // After a failure, the next tick tries again.
    if known != stored { try? LastBackup.update(of: base, in: directory) { $0.merge(known) } }
    guard host.driver.cards.lastBackup != known else { return }
    host.tick { host.driver.cards.lastBackup = known }
  }
}

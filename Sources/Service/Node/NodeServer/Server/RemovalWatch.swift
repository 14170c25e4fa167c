import Autobase
import ByteCoding
import HypercoreCrypto
import RegistryNode
import Remedies

/// Logs the ``RemainingAccess`` of each member that is removed while the node runs. A call, a program or `--cluster` may
/// have removed it, and only this node knows its own permissions.
struct RemovalWatch {
  private var known: Set<Fixed32>

  init(_ host: NodeHost) { known = host.gate.roster.removed }

  mutating func tick(_ host: NodeHost) {
    let new = host.gate.roster.removed.subtracting(exchange(&known, with: host.gate.roster.removed))
    guard !new.isEmpty, var live = try? host.status().live else { return }
    for (key, member) in (try? host.node.members()) ?? [] where member.isRemoved && key != host.node.localKey {
      guard let card = host.driver.card(of: key), new.contains(card.server) else { continue }
      live.permittedWriters = host.driver.hasOwnPermission(card) ? [key] : []
      let access = try? host.node.base.reading { RemainingAccess(of: key, at: host.node, live, readsLog: false) }
      for way in access?.ways ?? [] {
        let commands = way.commands.map { "; `\($0)`" }.joined()
        host.reporter.notice(
          "after the removal of \(card.name): \(way.text)\(commands)", event: "remaining-access",
          remedyAt: way.commands.isEmpty ? .elsewhere : .here)
      }
    }
  }
}

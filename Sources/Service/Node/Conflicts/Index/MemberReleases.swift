import AutobaseOrder
import ByteCoding
package import NodeCore

/// Which programs the members run, as far as that decides whether an open conflict fails a node's health check.
///
/// Releases before 0.7.0 left every lost race open, and a rolling upgrade must not stop at those.
package struct MemberReleases: Sendable {
  /// The JavaScript members that the operator has confirmed. They never write notes.
  private var foreign: Set<Fixed32> = []
  private var isUpgrading = false

  package init() {}

  package init(_ node: RegistryNode) throws {
    let areConfirmed = try FeatureGate(node).doubtAboutResolve() == nil
    for (key, member) in try node.members() where !member.isRemoved && key != node.localKey {
      let card = try node.card(of: key)
      if card == nil, areConfirmed { foreign.insert(key) }
      if LiveStatus.Node(key: key, card: card).runsRelease(before: "0.7.0") { isUpgrading = true }
    }
  }

  func raisesAlarm(_ callers: ConflictCallers) -> Bool { !isUpgrading && callers.unnoted.allSatisfy(foreign.contains) }
  var raisesAlarmForNoted: Bool { !isUpgrading }
}

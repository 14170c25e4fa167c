package import ByteCoding
package import RegistryNode
import Remedies

extension NodeWait {
  /// The same wait for the operator of its node: commands that must run at this node name its store.
  ///
  /// - Parameter localKey: the key of the node that waits.
  package func aimed(from localKey: Fixed32?) -> NodeWait {
    var wait = self
    wait.text = QuotedCommand.aimingAll(in: text, at: placeOfRemedy(localKey))
    return wait
  }

  private func placeOfRemedy(_ localKey: Fixed32?) -> QuotedCommand.Place {
    guard knownReason == .missingProgram else { return .ofRemedy(for: knownReason) }
    return keys.first == localKey ? .here : .elsewhere
  }
}

extension QuotedCommand.Place {
  /// Where the commands in a notice of the node must run. A notice about a wait has the reason of that wait as its event.
  static func ofRemedy(forEvent event: String) -> Self {
    event == "no-vote" ? .here : ofRemedy(for: NodeStatus.Reason(rawValue: event))
  }

  fileprivate static func ofRemedy(for reason: NodeStatus.Reason?) -> Self {
    switch reason {
    case .recovery, .unconfirmed, .stage, .program, .damaged, .diverged, .otherCluster, .backup, .compaction, .copies,
      .files, .diskFull, .diskLow, .absentMember, .memberInDoubt:
      .here
    default: .elsewhere
    }
  }
}

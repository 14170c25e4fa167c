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
    switch knownReason {
    case .recovery, .unconfirmed, .stage, .program, .damaged, .diverged, .otherCluster, .backup, .compaction, .copies,
      .files, .diskFull, .diskLow, .absentMember, .memberInDoubt:
      .here
    case .missingProgram: keys.first == localKey ? .here : .elsewhere
    default: .elsewhere
    }
  }
}

import Conflicts
import NodeAdmin
import ToolKit

extension CompactionHold {
  /// Why the history must stay.
  var cause: String {
    let history = "the history from the length \(hold.viewLength) on"
    return switch hold.cause {
    case .openConflicts(let count): "\(counted(count, "open conflict needs", "open conflicts need")) \(history)"
    case .member(_, hasBacklog: true):
      "the member \(memberName) is behind, and finding the conflicts of its unsigned writes needs \(history)"
    case .member(_, hasBacklog: false):
      "the member \(memberName) is away, and finding the conflicts of its writes will need \(history)"
    }
  }

  var remedy: String {
    switch hold.cause {
    case .openConflicts: "repair or dismiss the conflicts with \(here: "registry-admin repair")"
    case .member(_, hasBacklog: true): "wait until \(here: "registry-admin status --wait-indexed") returns"
    case .member(_, hasBacklog: false):
      "connect that member; if it is lost for good, with the writes that only it has, run "
        + "\(here: "registry-admin remove-writer \(SafeText.word(memberName))")"
    }
  }

  /// What is given up if the history goes anyway.
  var loss: String {
    switch hold.cause {
    case .openConflicts(let count):
      "after the compaction, this node may be unable to show or repair \(counted(count, "open conflict"))"
    case .member:
      "after the compaction, this node cannot tell which older writes the member \(memberName) overwrites"
    }
  }
}

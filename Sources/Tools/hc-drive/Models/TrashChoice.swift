import ArgumentParser
import Models
import ToolKit

/// Whether a command that deletes versions moves them to the trash.
struct TrashChoice: ParsableArguments {
  @Flag(name: .customLong("no-trash"), help: "Erase at once and for good, instead of moving to the trash.")
  var erases = false

  /// The words for a question.
  var verb: String { erases ? "permanently delete" : "delete" }

  /// Whoever deletes on a full disk wants the space, which the trash would keep.
  func requireSpace(at access: RegistryAccess) throws(ToolError) {
    guard !erases, access.isShortOfSpace() else { return }
    throw ToolError(
      .refused, "nothing was deleted: the node's disk is short of space, and moving to the trash would free none",
      hint: "pass --no-trash to erase at once and for good")
  }

  /// What a deletion does for the disks.
  static func effect(byteCount: UInt64, isInTrash: Bool) -> String {
    "frees up to \(sizeText(byteCount)) on each node" + (isInTrash ? " once the trash is emptied" : "")
  }

  /// - Parameter version: nil for the whole model.
  static func noteTrash(of name: String, version: String?) {
    let (model, deleted) = (SafeText.word(name), SafeText.word(name + (version.map { "@" + $0 } ?? "")))
    Messages.note(
      "the files stay in the trash until it expires, or until \(here: "hc-drive trash --empty \(model)"); "
        + "\(here: "hc-drive undelete \(deleted)") restores them. Next time, --no-trash erases at once")
  }
}

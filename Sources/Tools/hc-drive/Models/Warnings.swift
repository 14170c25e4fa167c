import HypercoreCrypto
import Models
import Registry
import ToolKit

extension SignedRegistry {
  /// Says that the answer may be old.
  func warnIfBehind() {
    if isBehind {
      Messages.warning(
        "this answer may be out of date: it omits the node's newest changes, "
          + "which are not yet signed by a majority of the indexers")
    }
  }

  /// Says when the entry has been given another drive since `main` moved last.
  func warnIfApart(_ name: String) throws {
    guard let main = try notes.ref(name, ModelOperation.main), let entry = try entries.get(name),
      try entry.driveKey != version(name, main.id).drive, try !notes.isFixedList(entry.driveKey)
    else { return }
    Messages.warning(
      "the entry \(name) refers to the drive "
        + "\(KeyIdentifier.encode(entry.driveKey)), but the model's branch main uses a different drive")
    Messages.hint(QuotedCommand.aimingAll(in: Self.pinning(name), at: .here))
  }
}

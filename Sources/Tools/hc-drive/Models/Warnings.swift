import HypercoreCrypto
import Models
import Registry
import ToolKit

extension SignedRegistry {
  /// Says that the answer may be old.
  func warnIfBehind() {
    if isBehind {
      Messages.warning(
        "the node's newest changes are left out, because a majority of the indexers has not signed them yet")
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

import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import RegistryNode
import StoreToolKit
import ToolKit

/// The drives and other logs that a store writes besides its registry, and what a backup or a copy means for them.
struct OwnLogs {
  /// The names of a few of them, for messages.
  private let text: String
  private let hasDrives, hasLogs: Bool
  private let isInDoubt: Bool

  /// Nil when the store has none.
  init?(_ store: Corestore) throws {
    let (all, names) = (try WriteGuard(store).ownLogs(), try LogNames(store))
    let contents = Set(try all.compactMap { try Drive.contentKey(of: $0, in: store) })
    // Any store can publish the next version of a model.
    let logs = try all.filter { try !contents.contains($0.key) && !KeptDrives.isDedicated($0) }
    guard !logs.isEmpty else { return nil }
    let isDrive = try logs.map { try Drive.isDrive($0, in: store) }
    let texts = zip(logs, isDrive).prefix(3).map { log, isDrive in
      let name = names[log.key] ?? KeyIdentifier.encode(log.key)
      return isDrive ? "the drive \(name.hasSuffix("/db") ? String(name.dropLast(3)) : name)" : "the log \(name)"
    }
    text = texts.joined(separator: ", ") + (logs.count > 3 ? " and \(logs.count - 3) more" : "")
    (hasDrives, hasLogs) = (isDrive.contains(true), isDrive.contains(false))
    isInDoubt = try logs.contains(where: store.isInDoubt)
  }

  func warnOfBackupWithoutKeys() {
    Messages.warning("the backup has no secrets, so a store that is restored from it can never write to \(text)")
    Messages.hint(
      "\(here: "registry-admin backup --with-secrets FILE") also saves the keys "
        + "for writing; restore such a backup with --resurrect")
  }

  func warnOfLostKeys(at path: String) {
    let store = " --store " + SafeText.word(path)
    Messages.warning("the restored store has new secrets, so it can read but never write to \(text)")
    if hasDrives {
      Messages.hint(
        "to keep writing, copy a drive to a new drive, and give its readers the new key: "
          + "`hc-drive get\(store) DRIVE -o FOLDER`, `hc-drive create\(store) NEW`, "
          + "`hc-drive import\(store) FOLDER NEW`")
    }
    if hasLogs {
      Messages.hint(
        "to keep writing, copy a log to a new log with a new key: `hc-log create\(store) NEW`, then pipe "
          + "`hc-log cat\(store) --length-prefixed LOG` into `hc-log append\(store) --length-prefixed NEW`")
    }
    Messages.hint(WriteGuard.keepingKeys)
  }

  func warnOfDoubt(at path: String) {
    Messages.warning(
      "this store may have an outdated copy of \(text), and refuses to write there until you "
        + "fetch the newer blocks from peers, or confirm that there are none")
    for hint in settling(at: path) { Messages.hint(hint) }
  }

  func adviseAfterAdoption(at path: String) {
    guard !isInDoubt else { return warnOfDoubt(at: path) }
    Messages.hint(
      "if the old store wrote to \(text) after the copy was made, fetch those changes before you "
        + "write: `hc-log replicate --store \(SafeText.word(path)) --peer KEY@ADDRESS`")
  }

  func finding(at path: String) -> Finding? {
    guard isInDoubt else { return nil }
    return .warn(
      "logs",
      "the store refuses to write to some of its logs: it comes from a backup or an "
        + "older copy, so peers may have newer blocks of those logs",
      hint: "`hc-log confirm --store \(SafeText.word(path))` lists those logs; "
        + settling(at: path).joined(separator: "; "))
  }

  private func settling(at path: String) -> [String] {
    let store = " --store " + SafeText.word(path)
    return (hasDrives ? ["`hc-drive ls\(store) --peer KEY@ADDRESS DRIVE` fetches the newer versions of a drive"] : [])
      + (hasLogs ? ["`hc-log replicate\(store) --peer KEY@ADDRESS LOG` fetches the newer blocks of a log"] : [])
      + ["if no peer has newer blocks, allow writing again with `hc-log confirm\(store) --all`"]
  }
}

public import Corestore
import Glibc
import HypercoreCrypto
public import ToolKit

extension UnsafeWriteError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .copiedStore(let path, let original, true):
      ToolError(
        .refused,
        "refusing to write to \(path), because it is a copy of the store \(original), "
          + "and writing to both would fork their logs permanently",
        hints: [
          "to have both an original and a working copy: run "
            + "`registry-admin backup --store \(SafeText.word(original)) FILE`, and use `registry-admin restore` "
            + "to make a new copy in another folder",
          "to keep only the copy: remove \(original), then `registry-admin adopt --store \(SafeText.word(path))`",
        ])
    case .copiedStore(let path, let original, false):
      ToolError(
        .refused,
        "refusing to write to \(path), because it was copied or moved from \(original), "
          + "and writing to both stores would fork their logs permanently",
        hints: [
          "if the store was moved, and the old store will never be used again: "
            + "`registry-admin adopt --store \(SafeText.word(path))`",
          "to have both an original and a working copy: run `registry-admin backup` on "
            + "the original store, and `registry-admin restore` here",
        ])
    case .linkedDatabase(let path, let other):
      ToolError(
        .refused,
        "the stores \(path) and \(other) share one database file through a "
          + "link, and using both would destroy the database",
        hint: "remove one of the two stores, which leaves the other intact; to copy "
          + "a store, use \(here: "registry-admin backup")")
    case .lostLog(let path, let name, let key):
      ToolError(
        .refused,
        "refusing to create the log \(name), because the store \(path) may have lost an "
          + "earlier copy of that log: the store's database file is newer than its secret key, "
          + "so the file may have been deleted and created again",
        hints: [
          "restore a backup to a new folder; if peers still have blocks of the lost "
            + "log, a new log with the same key would fork it permanently",
          "or fetch the log \(KeyIdentifier.encode(key)) with \(here: "hc-log replicate"), and then make it "
            + "writable with \(here: "hc-log create --force"). Skip the fetch if no peer has the log",
          "or create a new store",
        ])
    }
  }
}

extension ToolError {
  /// The error for a missing database.
  ///
  /// - Parameter hint: what to do. It is not used when only the database is lost and the secrets remain.
  public static func missingStore(_ path: String, hint: String) -> ToolError {
    let folder = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    if let foreign = foreignStore(folder) { return foreign }
    guard access("\(folder)/\(SecretDirectory.name)/seed", F_OK) == 0 else {
      return ToolError(.localIO, "no store at \(path)", hints: [ToolError.hint(forEarlierStore: folder), hint])
    }
    return ToolError(
      .localIO, "the database file \(path) is missing, but the store's secrets still exist",
      hints: [
        "restore a backup to a new folder: `registry-admin restore --as-writer`",
        "if you have no backup, run \(here: "registry-admin init"); the "
          + "node will then fetch its old data from its peers",
      ])
  }

  /// The error for a folder that holds a store of the Node.js module; nil for any other.
  static func foreignStore(_ folder: String) -> ToolError? {
    // Files at the top of a store of version 7 and 6.
    guard ["CORESTORE", "primary-key"].contains(where: { access("\(folder)/\($0)", F_OK) == 0 }) else { return nil }
    return ToolError(
      .localIO, "\(folder) is a Corestore of a Node.js application, and hypertools cannot read that format",
      hints: [
        "let the application serve its logs, as docs/11-javascript.md shows, and fetch "
          + "them with \(here: "hc-log replicate --whole-base KEY")",
        "use another folder for the store of hypertools",
      ])
  }
}

public import Corestore
import Glibc
import HypercoreCrypto
public import ToolKit

extension UnsafeWriteError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .copiedStore(let path, let original, true):
      ToolError(
        .refused, "\(path) is a copy of the store \(original): writing to both would split their logs permanently",
        hints: [
          "to keep both: `registry-admin backup --store \(SafeText.word(original)) FILE`, then "
            + "`registry-admin restore` to a new folder",
          "to keep only the copy: remove \(original), then `registry-admin adopt --store \(SafeText.word(path))`",
        ])
    case .copiedStore(let path, let original, false):
      ToolError(
        .refused,
        "\(path) is a copy: its database was another file, at \(original), and writing to both would split their logs "
          + "permanently",
        hints: [
          "if it was moved and the old store is never used again: `registry-admin adopt --store \(SafeText.word(path))`",
          "to keep both: `registry-admin backup` there, and `registry-admin restore` here",
        ])
    case .linkedDatabase(let path, let other):
      ToolError(
        .refused, "\(path) and \(other) are two names of one database, and using both would destroy it",
        hint: "remove one of them, the other stays intact; \(here: "registry-admin backup") makes copies")
    case .lostLog(let path, let name, let key):
      ToolError(
        .refused,
        "the log \(name) may have been written before: the primary key is older than the database of \(path)",
        hints: [
          "peers may have blocks of it, and a second history ruins a log permanently: restore a backup to a new folder",
          "or fetch it: \(here: "hc-log replicate") with \(KeyIdentifier.encode(key)); then, or if no peer has any of it, "
            + "\(here: "hc-log create --force") makes it writable",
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
      .localIO, "the database \(path) is lost, but its secrets are there",
      hints: [
        "restore a backup to a new folder: `registry-admin restore --as-writer`",
        "without a backup, \(here: "registry-admin init") makes a node that fetches its old data from its peers",
      ])
  }

  /// The error for a folder that holds a store of the Node.js module; nil for any other.
  static func foreignStore(_ folder: String) -> ToolError? {
    // Files at the top of a store of version 7 and 6.
    guard ["CORESTORE", "primary-key"].contains(where: { access("\(folder)/\($0)", F_OK) == 0 }) else { return nil }
    return ToolError(
      .localIO, "\(folder) is a Corestore of Node.js programs, which has another format",
      hints: [
        "\(here: "hc-log replicate --whole-base KEY") fetches its logs: docs/11-javascript.md has the few lines that serve them",
        "use another folder for a store of these tools",
      ])
  }
}

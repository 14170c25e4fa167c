public import Autobase
import HypercoreCrypto
public import ToolKit

extension UnreadableBase: ToolErrorConvertible {
  package var toolError: ToolError {
    let base = KeyIdentifier.encode(key)
    return isDecrypted
      ? ToolError(
        .incompatible, "the encryption key does not decrypt the base \(base)",
        hint: "the encryption key belongs to another base, or this base is not encrypted")
      : ToolError(
        .incompatible,
        "cannot read the base \(base): either it is encrypted, or this key is not the key of an Autobase",
        hint: "pass --encryption-key FILE, where FILE contains the base's encryption key")
  }
}

extension AutobaseError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .notWritable:
      ToolError(
        .refused, "this node is not a writer of the base",
        hint: "to add this node, run `registry-admin add-writer KEY` at an indexer, where "
          + "KEY is this node's local key (the key of its own log)")
    case .lastIndexer: ToolError(.refused, "the last indexer cannot be removed", hint: "add another indexer first")
    case .upgradeRequired:
      ToolError(.incompatible, Self.inLowerCase("\(self)"), hint: "upgrade hypertools")
    case .corrupt:
      ToolError(
        .integrity, Self.inLowerCase("\(self)"),
        hint: "run \(here: "hc-log verify") to list the damage, and restore the store from a backup")
    case .manifestUnknown:
      ToolError(
        .temporary, Self.inLowerCase("\(self)"), hint: "try again once the log's manifest has arrived from a peer")
    case .closed, .interrupted: ToolError(.temporary, Self.inLowerCase("\(self)"), hint: "try again")
    case .emptyValue, .viewNotWritable, .unknownView, .truncationOfSignedBlocks:
      ToolError(.usage, Self.inLowerCase("\(self)"))
    }
  }

  private static func inLowerCase(_ text: String) -> String { text.prefix(1).lowercased() + text.dropFirst() }
}

public import Autobase
import HypercoreCrypto
public import ToolKit

extension UnreadableBase: ToolErrorConvertible {
  package var toolError: ToolError {
    let base = KeyIdentifier.encode(key)
    return isDecrypted
      ? ToolError(
        .incompatible, "the encryption key does not open the base \(base)",
        hint: "the key belongs to another base, or this base is not encrypted")
      : ToolError(
        .incompatible, "the base \(base) is encrypted, or this key is not that of an Autobase",
        hint: "--encryption-key FILE names a file with the base's encryption key")
  }
}

extension AutobaseError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .notWritable:
      ToolError(
        .refused, "this node is not a writer of the base",
        hint: "an indexer can add it: `registry-admin add-writer KEY` with the local key of this node")
    case .lastIndexer: ToolError(.refused, "the last indexer cannot be removed", hint: "add another one first")
    case .upgradeRequired:
      ToolError(.incompatible, Self.inLowerCase("\(self)"), hint: "use a newer version of the program")
    case .corrupt:
      ToolError(
        .integrity, Self.inLowerCase("\(self)"), hint: "\(here: "hc-log verify") lists the damage; restore a backup")
    case .manifestUnknown: ToolError(.temporary, Self.inLowerCase("\(self)"), hint: "wait until it is received")
    case .closed, .interrupted: ToolError(.temporary, Self.inLowerCase("\(self)"), hint: "try again")
    case .emptyValue, .viewNotWritable, .unknownView, .truncationOfSignedBlocks:
      ToolError(.usage, Self.inLowerCase("\(self)"))
    }
  }

  private static func inLowerCase(_ text: String) -> String { text.prefix(1).lowercased() + text.dropFirst() }
}

public import Hyperbee
public import Hyperdrive
import Registry
package import RegistryNode
import StoreToolKit
public import ToolKit

extension DriveError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .aboveRoot, .notAFile: ToolError(.usage, description)
    case .tooManyLinks, .notAVersion, .notATruncation: ToolError(.negative, description)
    case .damagedEntry, .damagedBlockMap, .noContentKey: ToolError(.integrity, description)
    case .notWritable:
      ToolError(.refused, description, hint: "write it in the store that created it")
    case .contentsChanged: ToolError(.temporary, description, hint: "run it again")
    case .nothingKnown:
      ToolError(.temporary, description, hint: "`hc-drive get --peer KEY@ADDRESS DRIVE` asks another peer")
    case .contentMissing:
      ToolError(.negative, description, hint: "--peer KEY@ADDRESS fetches what is missing from a peer")
    }
  }
}

extension BeeError: ToolErrorConvertible {
  public var toolError: ToolError {
    ToolError(
      .integrity, "the list of files cannot be read: it is encrypted with another key, or damaged",
      hints: [
        "an encrypted drive needs --encryption-key FILE, and no other drive takes one",
        "`hc-log verify` checks the stored blocks",
      ])
  }
}

extension Publication.Failure: ToolErrorConvertible {
  package var toolError: ToolError {
    switch self {
    case .fixedTag(let tag, let name):
      ToolError(
        .refused, "\(name) has \(tag) already, and a tag never moves",
        hint: "choose another name, or delete it first: `hc-drive tag --delete \(Remedy.word(name)) \(tag)`")
    case .tooLarge(let count):
      ToolError(
        .usage,
        "a version may take 1 MiB with the paths and hashes of its files, about 12,000; these \(count) take more",
        hint: "leave some out with --exclude, or put them into an archive")
    case .noVersion(let id, let name): ToolError(.negative, "\(name) has no version \(id.short)")
    case .unreadable(let id, let name, let reason):
      ToolError(.incompatible, "the version \(name)@\(id.short) cannot be read: \(reason)")
    }
  }
}

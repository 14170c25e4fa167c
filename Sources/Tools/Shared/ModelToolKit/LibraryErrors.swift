public import Hyperbee
public import Hyperdrive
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

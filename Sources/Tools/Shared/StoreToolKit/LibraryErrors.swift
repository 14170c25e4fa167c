public import ByteCoding
public import Corestore
public import Hypercore
public import ToolKit

extension StoreError: ToolErrorConvertible {
  public var toolError: ToolError {
    let status: ExitStatus =
      switch category {
      case .temporary: .temporary
      case .integrity: .integrity
      case .notFound: .negative
      case .incompatible: .incompatible
      case .localIO: .localIO
      case .refused: .refused
      }
    if case .missing(let path) = self {
      return .missingStore(
        path, hint: "\(here: "hc-log create NAME") creates a new, empty store")
    }
    // A tool may have committed part of its work before this commit failed, so the library's text would be wrong here.
    if case .diskFull(let path) = self {
      return ToolError(status, "no space left for \(path)", hint: "free some space and try again")
    }
    var problem = ToolError(status, problem, hints: remedy.map { [$0] } ?? [])
    switch self {
    case .secretsMissing:
      problem.hints.append(
        "if the secrets are lost, run \(here: "registry-admin backup"), and make a new "
          + "node from that backup with `registry-admin restore --as-writer`"
      )
    case .corrupt(_, "database disk image is malformed"):
      problem.hints.insert(
        "\(here: "registry-admin backup --allow-damage FILE") saves the readable "
          + "part, and `restore` makes a new store from that file",
        at: 0)
    default: break
    }
    return problem
  }
}

extension StoreUnavailable: ToolErrorConvertible {
  public var toolError: ToolError { ToolError(.temporary, problem, hint: remedy) }
}

extension SessionError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .notWritable, .notTruncatable:
      ToolError(
        .refused, "the log cannot be written here: its key pair is not in this store",
        hint: "write to the log in the store that created it")
    case .frozen:
      ToolError(.integrity, "the log is frozen, because its writer signed two conflicting histories")
    case .blockTooLarge(let size):
      ToolError(.usage, "a block of \(size) bytes exceeds the limit of \(Hypercore.maximumBlockSize) bytes")
    case .storageEmpty: ToolError(.negative, "no such log is stored here")
    case .storageConflict(let text): ToolError(.refused, text)
    case .corrupt(let text):
      ToolError(
        .integrity, "the store is damaged: \(text)", hint: "\(here: "hc-log verify") lists the damage and the remedies")
    case .invalidSignature: ToolError(.integrity, reason)
    case .snapshotNotAvailable:
      ToolError(.temporary, "a log was truncated while it was being read", hint: "try again")
    case .atomConflict: ToolError(.temporary, reason, hint: "try again")
    default: ToolError(.usage, reason)
    }
  }

  private var reason: String {
    let text = "\(self)"
    return text.hasPrefix(code + ": ") ? String(text.dropFirst(code.count + 2)) : text
  }
}

extension LogError: ToolErrorConvertible {
  public var toolError: ToolError {
    switch self {
    case .blockNotAvailable(let index, _) where DamagedBlock.last?.index == index:
      ToolError(
        .integrity, "block \(index) is damaged: it does not match its hash",
        hint: "a node that is running on this store fetches the block again by itself. If no node is running, "
          + "remove the block with \(here: "hc-log clear --damaged"), so that peers can send it again")
    case .blockNotAvailable(let index, let length):
      index < length
        ? ToolError(.negative, "block \(index) is not stored here")
        : ToolError(.negative, "there is no block \(index): the log has \(counted(length, "block"))")
    }
  }
}

extension MerkleError: ToolErrorConvertible {
  public var toolError: ToolError { ToolError(.integrity, "\(self)") }
}

extension ManifestError: ToolErrorConvertible {
  public var toolError: ToolError { ToolError(.integrity, "\(self)") }
}

extension DecodingError: ToolErrorConvertible {
  public var toolError: ToolError { ToolError(.integrity, "\(self)") }
}

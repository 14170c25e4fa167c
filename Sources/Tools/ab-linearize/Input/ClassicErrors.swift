public import AutobaseClassic
import ByteCoding
import HypercoreCrypto
public import ToolKit

extension ClassicError: ToolErrorConvertible {
  public var toolError: ToolError { toolError { KeyIdentifier.encode($0) } }

  /// The error for people; `name` returns the name of a log.
  func toolError(_ name: (Fixed32) -> String) -> ToolError {
    switch self {
    case .unavailable(let key, let seq, let length):
      ToolError(
        .temporary,
        "block \(seq) of the log \(name(key)) is not stored here"
          + (seq < length ? "" : "; the log's last known length is \(length)"),
        hint:
          "\(here: "hc-log replicate") fetches the block from peers; `read --no-wait` skips logs with missing blocks")
    case .malformed(let key, let seq, let reason):
      ToolError(.integrity, "block \(seq) of \(name(key)) is not a log entry: \(reason)")
    case .unknownFormat(let key):
      ToolError(
        .incompatible, "the log \(name(key)) cannot be used as an input: its first block is not in an Autobase format",
        hints: [
          "\(here: "hc-log info") shows the log's role in an Autobase, and \(here: "hc-log cat") prints its blocks",
          "if the base is encrypted, pass its key with --encryption-key FILE",
        ])
    case .truncated(let key):
      ToolError(.temporary, "the log \(name(key)) was truncated while it was being read", hint: "try again")
    case .cycle(let keys):
      ToolError(
        .integrity,
        "the log entries of these logs depend on each other in a cycle: " + keys.map(name).joined(separator: ", "),
        hint: "the writer of one of these logs has forged its links; leave that log out of the inputs")
    case .notAnInput(let key):
      ToolError(.usage, "the log \(name(key)) is not among the inputs", hint: "add the log with --input")
    case .notWritable(let key):
      if let key {
        ToolError(
          .refused, "the log \(name(key)) is read-only in this store",
          hint: "only the store that created a log can append to it")
      } else {
        ToolError(.usage, "\(self)", hint: "choose the log to append to with --local-input")
      }
    case .alreadyStarted, .batchOutOfDate, .closed: ToolError(.temporary, "\(self)", hint: "try again")
    }
  }
}

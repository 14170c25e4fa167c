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
        "block \(seq) of \(name(key)) is not here"
          + (seq < length ? "" : "; the log is known up to length \(length)"),
        hint: "\(here: "hc-log replicate") fetches it from peers; `read --no-wait` skips it")
    case .malformed(let key, let seq, let reason):
      ToolError(.integrity, "block \(seq) of \(name(key)) is not a log entry: \(reason)")
    case .unknownFormat(let key):
      ToolError(
        .incompatible, "\(name(key)) is not an input: its first block is not that of one",
        hints: [
          "\(here: "hc-log info") shows the log's role in an Autobase, \(here: "hc-log cat") its blocks",
          "--encryption-key FILE names the key of an encrypted base",
        ])
    case .truncated(let key):
      ToolError(.temporary, "\(name(key)) was truncated while it was read", hint: "try again")
    case .cycle(let keys):
      ToolError(
        .integrity, "log entries depend on each other in a cycle: " + keys.map(name).joined(separator: ", "),
        hint: "the writer of one of these logs cheated: leave it out")
    case .notAnInput(let key): ToolError(.usage, "\(name(key)) is not an input", hint: "name it with --input")
    case .notWritable(let key):
      if let key {
        ToolError(.refused, "\(name(key)) cannot be written", hint: "only the store that created a log can write it")
      } else {
        ToolError(.usage, "\(self)", hint: "name it with --local-input")
      }
    case .alreadyStarted, .batchOutOfDate, .closed: ToolError(.temporary, "\(self)", hint: "try again")
    }
  }
}

public import AutobaseClassic
import ByteCoding
import HypercoreCrypto
public import ToolKit

extension ViewError: ToolErrorConvertible {
  public var toolError: ToolError { toolError { KeyIdentifier.encode($0) } }

  /// The error for people; `name` returns the name of a log.
  func toolError(_ name: (Fixed32) -> String) -> ToolError {
    switch self {
    case .incompleteBatch(let key, let sequence):
      ToolError(
        .temporary,
        "block \(sequence) of the log \(name(key)) was appended in a batch with "
          + "other blocks, and some of those blocks are missing",
        hint: "\(here: "hc-log replicate") fetches the missing blocks from peers")
    case .notAnOutput(let key):
      ToolError(
        .refused,
        "cannot use the log \(name(key)) as an output, because it is an input or contains data that is not a view",
        hint: "give --output a log that contains a view, or give --local-output an unused name; the log was not changed"
      )
    case .outputChanged(let key):
      ToolError(.temporary, "another process is writing to the log \(name(key))", hint: "wait until that process ends")
    case .appendOutsideApply, .truncationOfView, .baseClosed: ToolError(.refused, "\(self)")
    }
  }
}

extension ApplyError: ToolErrorConvertible {
  public var toolError: ToolError { toolError { KeyIdentifier.encode($0) } }

  /// The error of the application for people, with the node at which it occurred; `name` returns the name of a log.
  func toolError(_ name: (Fixed32) -> String) -> ToolError {
    let cause = (underlying as? any ToolErrorConvertible)?.toolError ?? ToolError(.integrity, "\(underlying)")
    return ToolError(
      cause.status,
      "cannot apply log entry \(sequence + 1) of \(name(change)) and the log entries after it: \(cause.message)",
      hints: cause.hints)
  }
}

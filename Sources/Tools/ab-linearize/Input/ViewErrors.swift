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
        .temporary, "the batch that contains block \(sequence) of the log \(name(key)) is incomplete",
        hint: "\(here: "hc-log replicate") fetches the rest of the batch from peers")
    case .notAnOutput(let key):
      ToolError(
        .refused, "cannot store the view in the log \(name(key)), because that log already contains other data",
        hint: "give --local-output an unused name; this log was not changed")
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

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
        .temporary, "the batch around block \(sequence) of \(name(key)) is not complete",
        hint: "\(here: "hc-log replicate") fetches it from peers")
    case .notAnOutput(let key):
      ToolError(
        .refused, "\(name(key)) holds something other than a view",
        hint: "give --local-output an unused name; this log was not changed")
    case .outputChanged(let key):
      ToolError(.temporary, "\(name(key)) is being written by another process", hint: "wait until that process ends")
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
      cause.status, "cannot apply log entry \(sequence + 1) of \(name(change)) and what follows it: \(cause.message)",
      hints: cause.hints)
  }
}

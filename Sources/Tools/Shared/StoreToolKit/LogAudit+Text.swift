public import Corestore
public import ToolKit

extension LogAudit {
  /// The first damaged part, as `block 7 of events`.
  ///
  /// - Parameter name: the name or key of the log.
  public func subject(in name: String) -> String {
    let owner = draft.map { "the draft \(SafeText.message($0)) of \(name)" } ?? name
    return firstBadBlock.map { "block \($0) of \(owner)" } ?? "the head (length and signature) of \(owner)"
  }

  /// The error for a damaged log; nil when it is sound.
  public func problem(in name: String, _ remedy: Remedy) -> ToolError? {
    isSound ? nil : ToolError(.integrity, "\(subject(in: name)) is damaged", hints: remedy.hints(for: [name]))
  }
}

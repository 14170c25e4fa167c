public import ToolKit

public struct ApplyProgramError: Error, Sendable, Hashable {
  public enum Cause: Sendable, Hashable {
    case start(String)
    /// The program ended with this status. `wait` says what it was expected to write.
    case ended(status: Int32?, wait: String)
    /// The program wrote no line before the timeout.
    case timeout(milliseconds: Int64, wait: String)
    /// The program wrote no line within a second after this process was asked to terminate.
    case interrupted(wait: String)
    /// The program broke the protocol.
    case nonsense(ApplyProtocolError)
    /// Two runs of the program gave different answers.
    case notDeterministic(String)
  }

  public var command: String
  public var cause: Cause
  /// The last lines that the program wrote to standard error.
  public var lastLines: [String]

  public init(_ command: String, _ cause: Cause, lastLines: [String] = []) {
    self.command = command
    self.cause = cause
    self.lastLines = lastLines
  }
}

extension ApplyProgramError: CustomStringConvertible {
  public var description: String { "the apply program `\(command.prefix(200))`\(problem)" }

  /// The words after the name of the program.
  package var problem: String {
    switch cause {
    case .start(let reason): ": \(reason)"
    case .ended(let status?, let wait): " exited with status \(status) while hypertools waited for \(wait)"
    case .ended(nil, let wait): " closed its output while hypertools waited for \(wait)"
    case .timeout(let time, let wait): " timed out: it wrote no line for \(time) ms while hypertools waited for \(wait)"
    case .interrupted(let wait):
      " did not answer within a second after hypertools was told to stop; hypertools was waiting for \(wait)"
    case .nonsense(let error): " broke the protocol: \(error)"
    case .notDeterministic(let text): " is not deterministic: \(text)"
    }
  }
}

extension ApplyProgramError: ToolErrorConvertible {
  public var toolError: ToolError {
    var hints = lastLines.map { "the program wrote to standard error: \($0)" }
    if let flaw = WindowsText.flaw(ofScriptIn: command) { hints.append(flaw) }
    let status: ExitStatus
    switch cause {
    case .start, .ended, .interrupted: status = .temporary
    case .timeout:
      status = .temporary
      hints.append("raise --apply-timeout")
    case .nonsense(.version): status = .incompatible
    case .nonsense, .notDeterministic: status = .integrity
    }
    hints.append(
      "the results since the last commit to the store were discarded; the "
        + "next run resumes from that commit, see ab-apply(5)")
    return ToolError(status, description, hints: hints)
  }
}

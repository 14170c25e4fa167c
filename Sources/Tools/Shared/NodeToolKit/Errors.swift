public import ToolKit
public import Transport

extension TransportError: ToolErrorConvertible {
  public var toolError: ToolError {
    guard case .listenFailed(let address, _) = self, case .tcp(_, let port) = address, port != 0 else {
      return ToolError(.localIO, "\(self)")
    }
    return ToolError(
      .localIO, "\(self)",
      hints: [
        "if a node that you started earlier uses the address, `pgrep -a rpc-serve` shows its store",
        "use port 0 to let the system choose a free port",
      ])
  }
}

extension ToolError {
  /// The refusal to create a private database for a node whose options expect strangers, who would all be turned away.
  ///
  /// - Parameter remedy: how to get a public database with the command in question.
  package static func privateCreation(with option: String, remedy: String) -> ToolError {
    ToolError(
      .usage, "\(option) cannot be used to create a private database, which admits no strangers",
      hints: [remedy, "or leave out \(option), and give each caller a permission with `registry-admin grant`"])
  }
}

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

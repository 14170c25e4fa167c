import HypercoreCrypto
public import ToolKit
public import Transport

extension ToolError {
  /// Converts the error of a connection, and adds a status and a hint.
  public init(_ error: TransportError) {
    if let failure = error.dhtFailure {
      self.init(.temporary, "\(failure)", hint: failure.nextStep)
      return
    }
    switch error {
    case .listenFailed(let address, _):
      self.init(.localIO, "\(error)")
      if case .tcp(_, let port) = address, port != 0 { hints = ["port 0 lets the system choose a free one"] }
    case .secureStream(.unexpectedRemoteKey):
      self.init(
        .integrity, "another peer answered: \(error)", hint: "a peer that listens prints its KEY@HOST:PORT")
    case .notAdmitted, .closedByPeer:
      self.init(
        .temporary, "\(error)",
        hint: "it may admit only other keys, as a private registry does; --identity FILE connects with your key")
    default: self.init(.temporary, "\(error)")
    }
  }
}

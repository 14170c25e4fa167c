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
      if case .tcp(_, let port) = address, port != 0 { hints = ["use port 0 to let the system choose a free port"] }
    case .secureStream(.unexpectedRemoteKey):
      self.init(
        .integrity, "the wrong peer answered: \(error)",
        hint: "use the KEY@HOST:PORT that the peer prints when it starts listening")
    case .notAdmitted, .closedByPeer:
      self.init(
        .temporary, "\(error)",
        hint: "the peer may admit only certain keys, as a private registry does; "
          + "pass --identity FILE to connect with your key")
    default: self.init(.temporary, "\(error)")
    }
  }
}

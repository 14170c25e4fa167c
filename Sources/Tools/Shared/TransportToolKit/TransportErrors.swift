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
        hint: "it may admit only other keys, as a private registry does; --identity FILE names yours")
    default: self.init(.temporary, "\(error)")
    }
  }
}

extension DHTFailure {
  /// What to do about it.
  public var nextStep: String {
    switch self {
    case .noDHT: "--dht HOST:PORT chooses one"
    case .noNodes: "`dht-node ping HOST` asks one of them; do UDP packets get through?"
    case .notAnnounced: "is the server running, and with the same --dht?"
    case .noAnswer: "is the server running? It may also admit only other keys"
    case .unreachable: "both may be behind random NATs; open the server's UDP port, or use TCP with KEY@HOST:PORT"
    case .refused: "its log may say why"
    case .otherVersion, .noStream: "a JavaScript server needs hyperdht 6; KEY@HOST:PORT uses TCP instead"
    case .refusedByNodes: "do they run a version that works with this one?"
    }
  }
}

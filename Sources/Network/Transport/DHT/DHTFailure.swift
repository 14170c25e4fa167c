internal import DHTRPC
internal import HyperDHT

/// Why a peer cannot be reached by its key, or cannot be found by others.
///
/// An attempt to connect ends with ``TransportError/connectFailed(_:reason:)``, whose ``TransportError/dhtFailure`` is
/// one of these.
public enum DHTFailure: String, Error, Sendable, CaseIterable {
  /// The program has chosen no DHT; see ``TransportLoop/dht``.
  case noDHT = "no DHT is chosen in which the key could be found"
  /// No node of the DHT answers.
  case noNodes = "no DHT node answers"
  /// The peer is not there, or does not know the DHT.
  case notAnnounced = "no server has announced this key in the DHT"
  /// The peer is gone, or admits only other keys.
  case noAnswer = "the key is announced in the DHT, but its server does not answer"
  /// The peer has answered through the DHT.
  case unreachable = "the server answers in the DHT, but cannot be reached directly"
  /// The nodes of the DHT store no announcement of this side.
  case refusedByNodes = "the DHT nodes refuse to announce this key"
  /// The peer has answered the handshake with an error.
  case refused = "the server refuses the connection"
  case otherVersion = "the server speaks another version of HyperDHT"
  case noStream = "the server offers no UDX stream"

  /// Nil when this side has ended the attempt.
  init?(_ error: ConnectError) {
    switch error {
    case .noNodes: self = .noNodes
    case .notFound: self = .notAnnounced
    case .noAnswer: self = .noAnswer
    case .unreachable: self = .unreachable
    case .refused: self = .refused
    case .otherVersion: self = .otherVersion
    case .noStream: self = .noStream
    case .cancelled: return nil
    }
  }
}

extension DHTFailure {
  /// Why a server is not announced.
  init(_ error: DHTError) {
    switch error {
    case .noTokens, .refused: self = .refusedByNodes
    case .timeout, .cancelled, .closed, .busy, .noNodes: self = .noNodes
    }
  }
}

extension DHTFailure: CustomStringConvertible {
  /// One line for people.
  public var description: String { self == .noDHT ? "cannot look up the key, because no DHT is configured" : rawValue }
}

extension TransportError {
  /// Why the peer could not be reached by its key; nil for every other error.
  public var dhtFailure: DHTFailure? {
    guard case .connectFailed(.dht, let reason) = self else { return nil }
    return DHTFailure(rawValue: reason)
  }

  init(_ failure: DHTFailure) { self = .connectFailed(.dht, reason: failure.rawValue) }
}

extension DHTFailure {
  /// What to do about it.
  package var nextStep: String {
    switch self {
    case .noDHT: "choose a DHT with --dht HOST:PORT"
    case .noNodes: "test a DHT node with `dht-node ping HOST`, and check that no firewall blocks UDP"
    case .notAnnounced: "check that the server is running, and that it uses the same --dht"
    case .noAnswer: "check that the server is running, and that it admits your key"
    case .unreachable:
      "both sides may be behind NATs that choose random ports; open the "
        + "server's UDP port, or use TCP with KEY@HOST:PORT"
    case .refused: "look for the reason in the server's log messages"
    case .otherVersion, .noStream:
      "if the server runs JavaScript, check that it uses hyperdht 6, or connect over TCP with KEY@HOST:PORT"
    case .refusedByNodes: "check that the DHT nodes run a version that is compatible with this version of hypertools"
    }
  }
}

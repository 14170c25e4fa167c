public import ByteCoding
public import DHTRPC
public import HypercoreCrypto
public import UDX

/// An event that a node reports to its program.
public enum HyperEvent {
  /// The first search for other nodes has ended, with or without success.
  case ready
  /// The node's id, its address, or whether the network answers has changed; see ``HyperNode/dht``.
  case statusChanged
  /// Others can find the server with this key.
  case announced(Fixed32)
  /// Others cannot find the server with this key. The node tries again by itself.
  case notAnnounced(Fixed32, DHTError)
  /// The server with this key is closed, and the nodes that others asked for it were told.
  case closed(Fixed32)
  /// A peer has announced a topic that this node has joined. Each round names it once.
  case found(PeerRecord, topic: Fixed32)
  /// A round of a topic has ended, with the number of peers that it found. The next one begins by itself.
  case searched(topic: Fixed32, Result<Int, DHTError>)
  /// This node has left a topic, and the nodes that named it were told.
  case left(topic: Fixed32)
  /// A client has connected to the server with this key.
  case accepted(PeerConnection, server: Fixed32)
  /// ``HyperNode/connect(to:through:keyPair:now:)`` has ended with a connection.
  case connected(ConnectTask, PeerConnection)
  /// ``HyperNode/connect(to:through:keyPair:now:)`` has ended without a connection.
  case failed(ConnectTask, ConnectError)
  /// Something happened to the stream of a connection.
  case stream(UDXEvent)
}

/// The number of an attempt to connect.
public struct ConnectTask: Hashable, Sendable { let number: UInt64 }

/// A peer that has proved its key, and the stream to it. Both sides may send at once.
public struct PeerConnection {
  /// The stream. It belongs to the program from here on.
  public let stream: UDXStream
  /// The client is the initiator.
  public let role: StreamRole
  /// The peer's key, and the keys for a ``SecureStream``.
  public let outcome: NoiseHandshake.Outcome
  /// For a client: the nodes through which the server can be reached again, even without a search.
  public let relays: [DHTAddress]
}

/// Why there is no connection.
public enum ConnectError: Error, Hashable, Sendable {
  /// No node of the DHT answers.
  case noNodes
  /// No server has announced the key.
  case notFound
  /// The key is announced, but its owner does not answer: it is gone, or does not want this client.
  case noAnswer
  /// The server speaks another version.
  case otherVersion
  /// The server refuses, with this reason.
  case refused(PeerError)
  /// The answer of the server names no stream.
  case noStream
  /// The server has answered, but no datagram gets from here to there.
  case unreachable
  /// ``HyperNode/cancel(_:)`` was called, or the node was stopped.
  case cancelled
}

extension ConnectError: CustomStringConvertible {
  /// One line for people.
  public var description: String {
    switch self {
    case .noNodes: "no DHT node answers"
    case .notFound: "no server has announced this key in the DHT"
    case .noAnswer: "the key is announced in the DHT, but its server does not answer"
    case .otherVersion: "the server speaks another version of HyperDHT"
    case .refused(let error): "the server refuses the connection with error \(error.rawValue)"
    case .noStream: "the server answers in the DHT, but does not offer a connection over UDP (a UDX stream)"
    case .unreachable: "the server answers in the DHT, but cannot be reached directly"
    case .cancelled: "cancelled"
    }
  }
}

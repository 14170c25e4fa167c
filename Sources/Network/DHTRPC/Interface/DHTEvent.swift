public import ByteCoding

/// An event that a node reports to the module on top.
public enum DHTEvent: Hashable, Sendable {
  /// Another node sent a command of the module on top. Answer with ``DHTNode/reply(to:_:withToken:withCloserNodes:at:from:)``,
  /// ``DHTNode/refuse(_:error:)`` or ``DHTNode/forward(_:value:to:from:)``, or not at all.
  case command(IncomingRequest)
  /// A request ended. Each request ends once, also when it was never sent.
  case requestEnded(DHTTask, Result<DHTReply, DHTError>)
  /// A query got an answer without an error.
  case queryReply(DHTTask, DHTReply)
  case queryEnded(DHTTask, Result<DHTQueryResult, DHTError>)
  /// A commit ended: with the answers of the nodes that took it, or because none did.
  case commitEnded(DHTTask, Result<[DHTReply], DHTError>)
  /// The node has finished its first search for others, with or without success.
  case ready
  /// One of ``DHTNode/id``, ``DHTNode/isFirewalled``, ``DHTNode/publicAddress`` and ``DHTNode/health`` is another one.
  case statusChanged
  /// The machine slept. What others know about this node may be outdated.
  case wokeUp
}

/// The number of a request, a query or a commit. No two of a node are alike.
public struct DHTTask: Hashable, Sendable { let number: UInt64 }

/// A command that another node sent.
public struct IncomingRequest: Hashable, Sendable {
  public let message: DHTRequest
  /// Where it came from.
  public let from: DHTAddress
  /// The socket that it came to.
  public let socket: DHTSocket
  /// The sender's id, checked; nil when it has none.
  public let id: Fixed32?
  /// Whether it came with a valid token: the sender really has its address. Commands that store something need that.
  public var hasToken: Bool { message.token != nil }

  /// Makes a request as if it had come from another node.
  public init(_ message: DHTRequest, from: DHTAddress, socket: DHTSocket = .server) {
    self.message = message
    self.from = from
    self.socket = socket
    id = message.id.flatMap { $0 == from.nodeID ? $0 : nil }
  }
}

/// What another node answered.
public struct DHTReply: Hashable, Sendable {
  public let message: DHTResponse
  /// Where it came from, which is where the request went.
  public let from: DHTAddress
  /// The socket that it came to.
  public let socket: DHTSocket
  /// The responder's id, checked; nil when it has none.
  public let id: Fixed32?
  /// Time from the last time that the request was sent to the answer.
  public let milliseconds: UInt64

  /// Makes a reply as if it had come from another node.
  public init(_ message: DHTResponse, from: DHTAddress, socket: DHTSocket = .server, milliseconds: UInt64 = 0) {
    self.message = message
    self.from = from
    self.socket = socket
    id = message.id.flatMap { $0 == from.nodeID ? $0 : nil }
    self.milliseconds = milliseconds
  }
}

public struct DHTQueryResult: Hashable, Sendable {
  /// The answers of the closest nodes, at most 20, the closest first. All have an id.
  public let closest: [DHTReply]
  /// How many nodes answered, also with an error. When it is 0, no node can be reached.
  public let answerCount: Int
}

/// Why a request, a query or a commit failed.
public enum DHTError: Error, Hashable, Sendable {
  /// No answer came in time.
  case timeout
  /// It was cancelled.
  case cancelled
  /// The node was closed or suspended.
  case closed
  /// Too many requests wait already.
  case busy
  /// A commit had no nodes to go to.
  case noNodes
  /// None of a commit's nodes had given a token.
  case noTokens
  /// Nodes answered a commit, but only with errors; this is the highest one.
  case refused(UInt64)
}

extension DHTError: CustomStringConvertible {
  /// One line for people.
  public var description: String {
    switch self {
    case .timeout: "the DHT node did not answer"
    case .cancelled: "cancelled"
    case .closed: "this DHT node is closed"
    case .busy: "too many DHT requests are already pending"
    case .noNodes: "no DHT node was found"
    case .noTokens: "cannot store the value, because no DHT node replied with the token that is needed to store it"
    case .refused(let code): "the DHT nodes refused the request with error \(code)"
    }
  }
}

/// Whether the network answers.
public enum DHTHealth: Hashable, Sendable {
  /// Most requests are answered, or there are too few to tell.
  case online
  /// More than half of the requests were not answered for 20 seconds.
  case degraded
  /// No request is answered.
  case offline
}

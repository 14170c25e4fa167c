internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto
internal import UDX

/// An attempt to connect to the server of a key.
struct Attempt {
  let publicKey: Fixed32
  let stream: UDXStream
  /// After the first message. Each answer is read with a copy, so that a forged one spoils nothing.
  let handshake: PeerHandshake
  /// The one request that all nodes get.
  let message: [UInt8]
  let saysOpen: Bool

  /// Nodes that may pass the handshake on, and were not asked yet.
  var waitingNodes: [DHTAddress] = []
  /// All nodes that were to be asked.
  var nodes: Set<DHTAddress> = []
  /// Handshakes that are on their way.
  var handshakeCount = 0
  /// How many may be at a time. A node that does not answer for a second makes room for another one.
  var handshakeLimit: Int
  /// Whether a node has answered the search.
  var hasAnswer = false
  /// How many nodes answered the search. Nil until it has ended.
  var answerCount: Int?
  /// Whether a node knows the server.
  var isKnown = false

  /// The server's answer.
  var server: AnsweredServer?
  /// Addresses of the server from which an answer is awaited.
  var pingCount = 0
  /// Nil when no holes are needed, or none are punched.
  var punch: ClientPunch?
  /// When there is room for another handshake; after the server has answered, when the attempt is given up. Before that
  /// it ends with its requests.
  var deadline = UInt64.max
  /// Where the first datagram for the stream came from.
  var source: UDXPath.Source?

  var target: Fixed32 { DHTTarget.of(publicKey) }

  /// Adds nodes to ask unless that was done.
  mutating func add(_ addresses: [DHTAddress]) {
    for address in addresses where nodes.insert(address).inserted { waitingNodes.append(address) }
  }
}

/// What a server answered to the handshake.
struct AnsweredServer {
  let outcome: NoiseHandshake.Outcome
  let streamID: UInt32
  /// The nodes through which it can be reached again.
  let relays: [DHTAddress]
}

extension UDXPath {
  /// Where a datagram came from, and the socket that it came to.
  struct Source: Hashable {
    let address: DHTAddress
    let socket: UDXSocket
  }
}

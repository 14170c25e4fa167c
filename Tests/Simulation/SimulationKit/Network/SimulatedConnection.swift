import HypercoreCrypto
import Protomux
import RegistryNode
import Replication

/// One end of a connection: a muxer whose frames the simulated network delivers.
final class SimulatedConnection: MuxCarrier {
  var mux = Protomux()
  let role: StreamRole
  /// The 64 bytes of the handshake hash, the same at both ends.
  let handshakeHash: [UInt8]
  let owner: SimulatedNode
  let remote: SimulatedNode
  /// The incarnation of the owner's process that opened the connection.
  let incarnation: Int
  var isOpen = true
  /// Nil until the owner has opened the connection.
  var pass: ConnectionGate.Pass?
  /// The replication stream; nil for a stranger.
  var stream: ReplicationStream?
  /// The exchange of cards, in which nodes describe themselves and others.
  var cards: CardPeer?
  /// When to decide again about a peer that is isolated; nil for any other.
  var reviewTime: UInt64?
  private var earlyFrames: [[UInt8]] = []
  private(set) var needsFlush = false

  weak var link: Link?
  weak var other: SimulatedConnection?
  /// The arrival time of the last frame sent.
  var lastArrival: UInt64 = 0
  /// Whether the network has already scheduled a check for a doomed connection.
  var isWatched = false

  init(_ owner: SimulatedNode, to remote: SimulatedNode, _ role: StreamRole, _ handshakeHash: [UInt8]) {
    self.owner = owner
    self.remote = remote
    self.role = role
    self.handshakeHash = handshakeHash
    incarnation = owner.incarnation
    mux.cork()
  }

  /// Keeps a frame that arrives before the owner has opened the connection.
  func keepEarly(_ frame: [UInt8]) { earlyFrames.append(frame) }

  func takeEarlyFrames() -> [[UInt8]] {
    defer { earlyFrames = [] }
    return earlyFrames
  }

  func setNeedsFlush() { needsFlush = true }

  /// The frames sent since the last call.
  func takeFrames() -> [[UInt8]] {
    needsFlush = false
    mux.uncork(unwrapsSingle: true)
    defer { mux.cork() }
    return mux.takeFrames()
  }
}

public import ByteCoding
public import HypercoreCrypto
public import Protomux

/// One peer of a topic, on one connection.
public final class WakeupPeer {
  /// What happened to a peer.
  public enum Change: Hashable, Sendable {
    /// The peer has proved that it knows the secret.
    case opened
    /// The peer has started to use the topic.
    case active
    /// The peer has stopped using the topic.
    case inactive
    /// The channel was closed.
    case closed
  }

  /// The channel whose events this object handles.
  public let channel: MuxChannel
  /// The topic, which holds all its peers.
  public unowned let topic: WakeupTopic
  /// The connection.
  public unowned let carrier: any MuxCarrier
  /// Whether the other side has also opened the channel, and proved that it knows the secret.
  public private(set) var isOpen = false
  /// Whether the other side currently uses the topic.
  public private(set) var isActive = false
  /// Whether the channel is closed.
  public private(set) var isClosed = false

  private let expected: Fixed32

  init(topic: WakeupTopic, carrier: any MuxCarrier, channel: MuxChannel, expected: Fixed32) {
    self.topic = topic
    self.carrier = carrier
    self.channel = channel
    self.expected = expected
  }

  /// Processes the other side's OPEN. Closes the channel if the other side does not know the secret.
  ///
  /// - Throws: an error if the handshake is invalid. The caller must then end the connection.
  public func opened(handshake: ArraySlice<UInt8>) throws(ProtomuxError) {
    let given: WakeupHandshake
    do { given = try WakeupHandshake(decoding: handshake.span.bytes) } catch { throw .decoding(error) }
    guard constantTimeEqual(given.capability, expected) else { return hangUp() }
    isOpen = true
    isActive = given.isActive
    topic.onPeer?(self, .opened)
    if isActive, !isClosed { topic.onPeer?(self, .active) }
  }

  /// Processes a message.
  ///
  /// - Throws: an error if the message is invalid. The caller must then end the connection.
  public func receive(type: UInt64, payload: ArraySlice<UInt8>) throws(ProtomuxError) {
    guard isOpen, !isClosed else { return }
    let message: WakeupMessage?
    do { message = try WakeupMessage(type: type, decoding: payload) } catch { throw .decoding(error) }
    switch message {
    case .lookup(let hash): topic.onLookup?(self, hash)
    case .announce(let hints): topic.onAnnounce?(self, hints)
    case .info(let active):
      guard active != isActive else { return }
      isActive = active
      topic.onPeer?(self, active ? .active : .inactive)
    case nil: return
    }
  }

  /// Call this when either side has closed the channel.
  public func closed() {
    guard !isClosed else { return }
    isClosed = true
    topic.remove(self)
    guard isOpen else { return }
    isOpen = false
    if isActive {
      isActive = false
      topic.onPeer?(self, .inactive)
    }
    topic.onPeer?(self, .closed)
  }

  /// Tells the peer which logs have new blocks. Sends nothing if the list is empty.
  public func announce(_ hints: [Checkout]) {
    if !hints.isEmpty { send(.announce(hints)) }
  }

  /// Asks the peer which logs have new blocks.
  public func lookup(hash: Fixed32? = nil) { send(.lookup(hash: hash)) }

  func send(_ message: WakeupMessage) {
    guard !isClosed else { return }
    // A list that is too long for a frame (16 MiB) is dropped: hints are optional, and so many are useless.
    try? carrier.mux.send(type: message.type, on: channel) { message.encode(into: &$0) }
    carrier.setNeedsFlush()
  }

  func hangUp() {
    guard !isClosed else { return }
    carrier.mux.close(channel)
    carrier.setNeedsFlush()
    closed()
  }
}

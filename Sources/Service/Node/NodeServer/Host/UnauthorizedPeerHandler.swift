import Protomux
import RegistryNode
import Transport

/// Handles the channels of a peer that a private node has not admitted. ``CallRouter`` refuses the peer's calls.
///
/// A peer that knows the registry's key may send its heartbeat and wait, since only a heartbeat shows which member it
/// is. A node of another registry has all its channels rejected, so that it can tell its operator of the wrong `--peer`.
/// Any other peer that asks for logs is disconnected: rejecting the channel would mean that the log is not here.
final class UnauthorizedPeerHandler: ConnectionPart {
  private static let timeoutMilliseconds: UInt64 = 10_000
  /// A node of another registry reports the mistake only while it is connected.
  private static let foreignTimeoutMilliseconds: UInt64 = 600_000

  private let cardKey: PairKey
  private let openCards: () -> CardPart?
  private var cards: CardPart?
  private var wantsLogs = false
  private var isForeign = false
  private let openTime: UInt64
  /// Called once, if the peer is disconnected because it asked for logs.
  var onRefusal: (() -> Void)?

  /// - Parameter openCards: opens the heartbeat channel.
  init(on connection: Connection, cardKey: PairKey, openCards: @escaping () -> CardPart?) {
    (self.cardKey, self.openCards, openTime) = (cardKey, openCards, connection.now)
  }

  /// Accepts the heartbeat channel, which a node opens first, and leaves requests for other channels unanswered.
  func answer(_ key: PairKey, on connection: Connection) -> Bool {
    if key.protocolName == cardKey.protocolName, key != cardKey { isForeign = true }
    if isForeign { return false }
    if key == cardKey, cards == nil { cards = openCards() } else { wantsLogs = true }
    return true
  }

  func owns(_ channel: MuxChannel) -> Bool { cards?.owns(channel) == true }

  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    try cards?.handle(event, on: connection)
  }

  private var isWaiting: Bool { cards?.isOpen == true }

  /// Disconnects a peer that asked for logs, but only after the calls in the same read have been refused.
  func readCompleted(on connection: Connection) {
    guard wantsLogs, !isWaiting else { return }
    onRefusal.take()?()
    connection.closeSoon()
  }

  var nextDeadline: UInt64? {
    isWaiting ? nil : openTime + (isForeign ? Self.foreignTimeoutMilliseconds : Self.timeoutMilliseconds)
  }

  func expire(at now: UInt64, on connection: Connection) { connection.close() }
  func closed(_ reason: TransportError) { cards?.closed(reason) }
}

/// Keeps a connection's ``ConnectionGate/Pass`` alive until the connection closes.
final class PassHolder: ConnectionPart {
  private var pass: ConnectionGate.Pass?

  init(_ pass: ConnectionGate.Pass) { self.pass = pass }

  func answer(_ key: PairKey, on connection: Connection) -> Bool { false }
  func owns(_ channel: MuxChannel) -> Bool { false }
  func handle(_ event: MuxEvent, on connection: Connection) {}
  func closed(_ reason: TransportError) { pass = nil }
}

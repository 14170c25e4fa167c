import Protomux
import RegistryNode
import Transport

/// All that a private node has for a stranger, besides the refusal of its calls. A node that knows the registry's key may
/// show its card and wait, since only that tells which member it is. For anybody else who wants logs the connection ends:
/// a rejected channel would say that the log is not here.
final class UnauthorizedPeerHandler: ConnectionPart {
  private static let patienceMilliseconds: UInt64 = 10_000

  private let cardKey: PairKey
  private let takeCards: () -> CardPart?
  private var cards: CardPart?
  private var wantsLogs = false
  private let deadline: UInt64

  /// - Parameter takeCards: opens the channel of cards.
  init(on connection: Connection, cardKey: PairKey, takeCards: @escaping () -> CardPart?) {
    (self.cardKey, self.takeCards, deadline) = (cardKey, takeCards, connection.now + Self.patienceMilliseconds)
  }

  /// Other channels stay without an answer.
  func answer(_ key: PairKey, on connection: Connection) -> Bool {
    if key == cardKey, cards == nil { cards = takeCards() } else { wantsLogs = true }
    return true
  }

  func owns(_ channel: MuxChannel) -> Bool { cards?.owns(channel) == true }

  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    try cards?.handle(event, on: connection)
  }

  private var isWaiting: Bool { cards?.isOpen == true }

  /// Not before the calls of the same read have their refusals.
  func readCompleted(on connection: Connection) { if wantsLogs, !isWaiting { connection.closeSoon() } }

  var nextDeadline: UInt64? { isWaiting ? nil : deadline }
  func expire(at now: UInt64, on connection: Connection) { connection.close() }
  func closed(_ reason: TransportError) { cards?.closed(reason) }
}

/// Keeps the gate's decision about a connection until that ends.
final class PassHolder: ConnectionPart {
  private var pass: ConnectionGate.Pass?

  init(_ pass: ConnectionGate.Pass) { self.pass = pass }

  func answer(_ key: PairKey, on connection: Connection) -> Bool { false }
  func owns(_ channel: MuxChannel) -> Bool { false }
  func handle(_ event: MuxEvent, on connection: Connection) {}
  func closed(_ reason: TransportError) { pass = nil }
}

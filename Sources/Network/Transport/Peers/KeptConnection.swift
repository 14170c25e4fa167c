internal import HypercoreCrypto
internal import Hyperswarm

/// A connection as the swarm sees it. A conformance of ``Connection`` itself would make the swarm part of its interface.
final class KeptConnection: SwarmConnection {
  typealias Failure = TransportError

  let connection: Connection

  init(_ connection: Connection) { self.connection = connection }

  var isOutgoing: Bool { connection.role == .initiator }
  var isUsed: Bool { connection.hasReceivedMessage }
  var isUnanswered: Bool { connection.isUnanswered }
  var isSilent: Bool { silenceMilliseconds > 2 * connection.settings.keepAliveMilliseconds + 1_000 }
  var silenceMilliseconds: UInt64 { connection.silenceMilliseconds }

  func probe() { connection.probe() }
  func closeAsDuplicate() { connection.fail(.duplicate) }
}

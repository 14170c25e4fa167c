public import ByteCoding
public import DHTRPC
public import UDX

/// How a node serves, connects, and helps others.
public struct HyperSettings: Sendable {
  /// Its part in the DHT.
  public var dht: DHTSettings
  public var streams = UDXSettings()
  /// The addresses of this machine in its own networks. Peers there connect to them and to ``DHTSettings/serverPort``.
  /// A node whose sockets are bound to one address has that one alone.
  public var localHosts: [IPv4Address] = []
  /// How much the node stores for others.
  public var storeLimits = StoreLimits()
  /// The most clients that have shaken hands with a server of this node and have sent nothing yet.
  public var maximumWaitingClients = 1024
  /// The budget of a host per second. Forwarding a message costs 1, checking a signature 1, a handshake 8. Programs on
  /// this machine have no limit.
  public var costPerSecond = 1000
  /// The Unix time when `now` was 0, in milliseconds. Without it a node does not tell others when to look a topic up
  /// again.
  public var unixTimeAtStart: UInt64?
  /// Whether the node punches holes into NATs. Its program must then open and close the sockets that
  /// ``HyperNode/prober`` names, and heed ``DHTDatagram/isShortLived``.
  package var punchesHoles = false

  /// Settings for a node with that part in the DHT.
  public init(dht: DHTSettings) { self.dht = dht }
}

/// How a node takes part in the DHT.
public struct DHTSettings: Sendable {
  /// Nodes that are asked first, and when the table is empty. Without any, a node waits for others.
  public var bootstrapNodes: [DHTAddress] = []
  /// Nodes of an earlier run. They are put into the table without a question, and pinged later.
  public var knownNodes: [DHTAddress] = []
  /// The port that the server socket is bound to.
  public var serverPort: UInt16
  /// The public address of the server socket, when it is known from elsewhere. The node then has an id from the start,
  /// which a first node can get in no other way.
  public var publicAddress: DHTAddress?
  /// Whether others may put this node into their tables. Nil: not at first, but after it was up and reachable for
  /// 20 minutes. True and false stay so.
  public var isPersistent: Bool?
  /// Whether strangers cannot reach the server socket. True is an assumption that the node checks; false is taken as it
  /// is.
  public var isFirewalled = true
  /// Whether there is a client socket besides the server socket. With one socket a node cannot find out that it is not
  /// firewalled.
  public var hasClientSocket = true
  /// Which nodes may be asked and remembered, besides the rule that their addresses must be ones that a datagram can be
  /// sent to.
  public var accepts: @Sendable (DHTAddress) -> Bool = { _ in true }
  /// How many bytes a second a host may get in answers beyond those it sent, unless a token proves its address.
  public var unprovenBytesPerSecond = 1 << 16

  /// Makes settings for a node whose server socket is bound to that port.
  public init(serverPort: UInt16) { self.serverPort = serverPort }
}

/// How a request is sent.
public struct RequestOptions: Hashable, Sendable {
  /// How often it is sent, a second apart, until an answer comes.
  public var sends = 4
  /// Whether it leaves at once, however many requests are under way.
  public var isUrgent = false
  /// Time that the other node needs for an answer, besides the second that each try has.
  public var answerDelay: UInt64 = 0
  /// The socket that it leaves from; nil: ``DHTNode/mainSocket``.
  public var socket: DHTSocket?

  /// Sent up to four times, when its turn comes.
  public init() {}

  /// Sent once and at once.
  public static var once: RequestOptions {
    var options = RequestOptions()
    options.sends = 1
    options.isUrgent = true
    return options
  }
}

/// How a query searches.
public struct QueryOptions: Hashable, Sendable {
  /// Nodes to begin with, such as the closest ones of the last time.
  public var startNodes: [DHTAddress] = []
  /// Whether only ``startNodes`` are asked, and not the nodes that they name.
  public var asksOnlyStartNodes = false
  /// How many nodes are asked at a time, besides slow ones.
  public var concurrency = 10

  /// Begins at the nodes of the table.
  public init() {}
}

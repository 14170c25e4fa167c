/// A handle of one channel of a muxer. The handle of a closed channel stays invalid, even when its id is used again.
public struct MuxChannel: Hashable, Sendable {
  let localID: Int
  let generation: UInt32

  /// The id that this side sends in its frames.
  public var identifier: Int { localID }
}

/// The key that pairs the two ends of a channel: a protocol name and an id that the application chooses.
public struct PairKey: Hashable, Sendable {
  /// The protocol, such as `protomux-rpc`.
  public let protocolName: String
  /// Any bytes; empty for none.
  public let identifier: [UInt8]

  public init(_ protocolName: String, _ identifier: [UInt8] = []) {
    self.protocolName = protocolName
    self.identifier = identifier
  }
}

/// A channel that this side opened.
struct LocalChannel: Sendable {
  enum State: Sendable { case halfOpen, open, closed }

  let handle: MuxChannel
  let key: PairKey
  var state: State
  /// The peer's id for the channel, 0 while unknown.
  var remoteID: Int
}

enum RemoteChannel: Sendable {
  case free
  /// The peer's OPEN waits for an answer.
  case waiting(WaitingChannel)
  /// The channel is paired with this local id.
  case paired(Int)
}

/// An OPEN of the peer that waits for an answer, and the messages that followed it.
struct WaitingChannel: Sendable {
  let handshake: ArraySlice<UInt8>
  var messages: [ArraySlice<UInt8>] = []
  var isClosed = false

  /// Bytes that a waiting message counts in addition to its length.
  static let messageOverhead = 512

  var byteCount: Int { messages.reduce(0) { $0 + Self.messageOverhead + $1.count } }
}

/// The channels that either side opened under one key.
struct Pair: Sendable {
  /// Local ids whose OPEN the peer has not answered, oldest first. Closed ones stay until the answer arrives.
  var outgoing: [Int] = []
  /// Remote ids whose OPEN this side has not answered, oldest first.
  var incoming: [Int] = []
  /// The number of local channels that are not closed.
  var openCount = 0
  var aliases: [PairKey] = []

  var isEmpty: Bool { outgoing.isEmpty && incoming.isEmpty && openCount == 0 }
}

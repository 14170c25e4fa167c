public import ByteCoding

/// Why a connection must end, or why the muxer refused a call.
public enum ProtomuxError: Error, Equatable, Sendable {
  /// A frame was cut short.
  case decoding(DecodingError)
  /// An OPEN had an id that is in use or leaves a gap. The highest valid id is one above `count`.
  case invalidOpen(identifier: UInt64, count: Int)
  /// A REJECT named a channel that does not wait for an answer.
  case invalidReject(identifier: UInt64)
  /// A batch contained a batch.
  case nestedBatch
  /// The peer opened more channels than allowed.
  case tooManyChannels(limit: Int)
  /// The peer sent more bytes on unanswered channels than allowed.
  case tooManyWaitingBytes(limit: Int)
  /// The peer put more messages into one frame than allowed.
  case tooManyMessages(limit: Int)
  /// This side already has a channel with that protocol and id open.
  case duplicateChannel(PairKey)
  case channelClosed
  /// The message does not fit into a frame.
  case messageTooLong(limit: Int, found: Int)
  /// The peer broke the rules of a protocol on one of the channels; the text says how.
  case violation(String)
}

extension ProtomuxError: CustomStringConvertible {
  /// The error as one line of text for people.
  public var description: String {
    switch self {
    case .decoding(let error): "malformed frame: \(error)"
    case .invalidOpen(let identifier, let count):
      "Invalid open message: the other side opened a channel with the id \(identifier), "
        + "which is already in use or out of sequence (known ids: \(count))"
    case .invalidReject(let identifier):
      "Invalid reject message: the other side rejected channel "
        + "\(identifier), but no request to open that channel is pending"
    case .nestedBatch: "malformed frame: the other side nested one batch of messages inside another"
    case .tooManyChannels(let limit): "the other side opened more than \(limit) channels"
    case .tooManyWaitingBytes(let limit): "the other side sent more than \(limit) bytes on channels that are not open"
    case .tooManyMessages(let limit): "the other side sent more than \(limit) messages in one frame"
    case .duplicateChannel(let key):
      "duplicate channel: this connection already has an open \(key.protocolName) channel with the same id"
    case .channelClosed: "the channel is closed"
    case .messageTooLong(let limit, let found):
      "cannot send a message of \(found) bytes, because the limit is \(limit) bytes"
    case .violation(let reason): reason
    }
  }
}

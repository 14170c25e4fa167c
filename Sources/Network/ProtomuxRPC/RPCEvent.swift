/// An event at one end of an RPC channel.
public enum RPCEvent: Hashable, Sendable {
  /// The peer calls a method. Answer with `respond`, unless it is an event.
  case request(RPCRequest)
  /// A call ended: with a response, with a timeout, or because the channel closed.
  case finished(id: UInt64, Result<[UInt8], RPCError>)
}

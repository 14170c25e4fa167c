/// An event of the muxer.
///
/// Payloads are slices of the frame they came in.
public enum MuxEvent: Sendable, Equatable {
  /// The peer opened a channel that this side has not opened. Answer with `open` or `reject`.
  case offered(PairKey)
  /// A channel is open on both sides. `handshake` holds the bytes that the peer sent with its OPEN.
  case opened(MuxChannel, handshake: ArraySlice<UInt8>)
  /// A message arrived. The application must ignore types that it does not know.
  case message(MuxChannel, type: UInt64, payload: ArraySlice<UInt8>)
  /// A channel closed. `isRemote` is true when the peer closed or rejected it, or when the stream ended.
  case closed(MuxChannel, isRemote: Bool)
}

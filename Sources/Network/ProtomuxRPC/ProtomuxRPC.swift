/// # Protomux RPC
///
/// Requests and responses on one channel of a muxer. Both ends may call and answer. The channel has the protocol name
/// `protomux-rpc` and an id that the application chooses, by convention the server's public key.
///
/// | type | message |
/// |---|---|
/// | 0 | request: `uint id ‖ string method ‖ value` (the rest) |
/// | 1 | response: `flags (1 byte) ‖ uint id ‖ value` (the rest), or an error |
///
/// Each direction counts its ids up from 1. Id 0 is an event, which gets no response. Responses come in any order; one
/// with an unknown id is ignored, since its request may have timed out. The protocol has no cancellation, heartbeat or
/// streaming.
///
/// Flags: 1 error, 2 it has a code, 4 it has a cause, 8 the cause has a context. An error is `string message ‖ [string
/// code] ‖ [string cause message ‖ string cause code, empty for none ‖ [string context]]`. The codes on the wire are
/// `UNKNOWN_METHOD`, `REQUEST_ERROR`, `DECODE_ERROR` and `ENCODE_ERROR`; an error with any other code is read as an
/// error without a code.
///
/// Values are opaque to this module. By default the reference implementation prefixes them with their length
/// (``RPCValue``), while services usually send a structure without a prefix. The handshake of the channel is empty
/// unless both sides agreed on one, such as ``CapabilityHandshake``.
///
/// ``RPCEndpoint`` is one end of a channel, without I/O and without a clock: it reports its next deadline, and its
/// owner passes in the time.
///
/// Source: docs/reference/formats/wire.md §12.
public enum ProtomuxRPC {
  /// The protocol name of RPC channels.
  public static let protocolName = "protomux-rpc"
}

internal import ByteCoding

/// Tells the server that a call has timed out, so that it does not carry it out later: the `uint` id of the call.
///
/// protomux-rpc has the types 0 and 1, and a muxer ignores the messages of all others.
///
/// Source: docs/reference/formats/wire.md §12.
struct GivingUp: CompactDecodable {
  static let type: UInt64 = 2

  let id: UInt64

  init(from reader: inout Reader) throws(DecodingError) { id = try reader.uint() }
}

public import ByteCoding

/// A message of the application: `string name ‖ payload (the rest)`. An empty name repeats the name in the sender's
/// previous extension message on the channel.
///
/// Source: docs/reference/formats/wire.md §5.1.
public struct ExtensionMessage: Hashable, Sendable {
  /// The name of the extension; empty to repeat the previous one.
  public var name: String
  /// The application's data.
  public var payload: [UInt8]

  public init(name: String, payload: [UInt8]) {
    self.name = name
    self.payload = payload
  }
}

extension ExtensionMessage: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.string(name)
    writer.raw(payload)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    name = try reader.string()
    payload = reader.rest()
  }
}

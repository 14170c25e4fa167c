public import ByteCoding

/// The 20 bytes that every datagram of a stream begins with (docs/reference/formats/udx.md §2).
public struct UDXHeader: Sendable, Equatable {
  /// What the datagram holds.
  public var flags: UDXFlags
  /// The number of bytes between the header and the data.
  public var dataOffset: UInt8
  /// The id that the receiver has given to the stream.
  public var streamID: UInt32
  /// The bytes that the sender of the datagram is still willing to keep.
  public var window: UInt32
  /// The number of the packet; for one that has none, the next number.
  public var sequence: UInt32
  /// The number of the packet that the sender of the datagram expects next.
  public var acknowledgement: UInt32

  /// The encoded size.
  public static let byteCount = 20

  public init(
    flags: UDXFlags = [], dataOffset: UInt8 = 0, streamID: UInt32, window: UInt32, sequence: UInt32,
    acknowledgement: UInt32
  ) {
    self.flags = flags
    self.dataOffset = dataOffset
    self.streamID = streamID
    self.window = window
    self.sequence = sequence
    self.acknowledgement = acknowledgement
  }
}

/// What a datagram holds, as bits; other bits mean nothing.
public struct UDXFlags: OptionSet, Sendable, Hashable {
  public let rawValue: UInt8

  public init(rawValue: UInt8) { self.rawValue = rawValue }

  /// Bytes of the stream. The packet has a number of its own.
  public static let data = UDXFlags(rawValue: 0x01)
  /// The end of the stream. The packet has a number of its own.
  public static let end = UDXFlags(rawValue: 0x02)
  /// The ranges of packets that arrived after a gap.
  public static let ranges = UDXFlags(rawValue: 0x04)
  /// A message without order.
  public static let message = UDXFlags(rawValue: 0x08)
  /// The sender has forgotten the stream.
  public static let destroy = UDXFlags(rawValue: 0x10)
  /// A question that an acknowledgement answers.
  public static let heartbeat = UDXFlags(rawValue: 0x20)
}

extension UDXHeader: CompactEncodable, CompactDecodable {
  public func measure(_ size: inout Size) { size.raw(Self.byteCount) }

  public func encode(into writer: inout Writer) {
    writer.uint8(0xff)
    writer.uint8(1)
    writer.uint8(flags.rawValue)
    writer.uint8(dataOffset)
    writer.uint32(streamID)
    writer.uint32(window)
    writer.uint32(sequence)
    writer.uint32(acknowledgement)
  }

  /// Reads a header.
  ///
  /// - Throws: `invalid` when the first two bytes are not those of this version.
  public init(from reader: inout Reader) throws(DecodingError) {
    guard try reader.uint16() == 0x01ff else { throw .invalid("not a UDX datagram of version 1") }
    flags = UDXFlags(rawValue: try reader.uint8())
    dataOffset = try reader.uint8()
    streamID = try reader.uint32()
    window = try reader.uint32()
    sequence = try reader.uint32()
    acknowledgement = try reader.uint32()
  }
}

/// Numbers of packets that arrived after a gap: from `start` up to, but not including, `end`.
public struct UDXRange: Sendable, Hashable {
  public var start: UInt32
  public var end: UInt32

  public init(start: UInt32, end: UInt32) {
    self.start = start
    self.end = end
  }
}

extension UDXRange: CompactEncodable, CompactDecodable {
  public func measure(_ size: inout Size) { size.raw(8) }

  public func encode(into writer: inout Writer) {
    writer.uint32(start)
    writer.uint32(end)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    start = try reader.uint32()
    end = try reader.uint32()
  }
}

extension UInt32 {
  /// How far this packet number is after another one; negative when it is before it. Numbers wrap around.
  func distance(after other: UInt32) -> Int { Int(Int32(bitPattern: self &- other)) }
}

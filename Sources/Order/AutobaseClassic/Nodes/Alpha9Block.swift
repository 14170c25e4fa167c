import Autobase
public import ByteCoding

/// A block of an input or output in the newer layout, in which a log contains each key once and clocks point to it.
///
/// ```
/// fields u8 {1 keys, 2 header, 4 change, 8 batch, 16 clock, 32 operations}
/// [keys array of fixed32] [header: uint 1, string protocol] [change pointer] [batch: index uint, rest uint]
/// [clock array of (pointer, seq uint)] [operations uint] value buffer
///
/// pointer  seq uint, offset uint: key number offset in the list of keys of block seq of the same log
/// ```
///
/// In inputs, the first block of a batch has the new keys and the last one the clock; a single value has no batch
/// field. In outputs every block has all fields, but keys and header only where needed. Writers in JavaScript leave one
/// arbitrary byte after blocks without new keys. Readers ignore bytes after the last field, and this module writes
/// none.
public struct Alpha9Block: Hashable, Sendable {
  typealias Fields = Alpha9Fields

  /// The keys that this block contains itself.
  public var keys: [Fixed32] = []
  /// The protocol, in block 0.
  public var header: String?
  /// The input whose entry caused the block; only in outputs.
  public var change: KeyPointer?
  /// The position in the batch; nil for a single value.
  public var batch: BatchPosition?
  /// The clock, in the order in which it is written.
  public var clock: [PointedClockEntry]?
  /// The number of entries that the clock covers; only in outputs.
  public var operations: UInt64?
  /// The application's bytes.
  public var value: [UInt8]

  /// Makes a block with a value. The other fields can be set afterwards.
  public init(value: [UInt8]) { self.value = value }

  /// Decodes only the keys of a block.
  public static func keys(of block: [UInt8]) throws(DecodingError) -> [Fixed32] {
    var reader = Reader(block.span.bytes)
    guard try reader.uint8() & Fields.keys != 0 else { return [] }
    return try reader.array(minimumSize: 32)
  }

  private var fields: UInt8 {
    (keys.isEmpty ? 0 : Fields.keys) | (header == nil ? 0 : Fields.header) | (change == nil ? 0 : Fields.change)
      | (batch == nil ? 0 : Fields.batch) | (clock == nil ? 0 : Fields.clock)
      | (operations == nil ? 0 : Fields.operations)
  }
}

extension Alpha9Block: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint8(fields)
    if !keys.isEmpty { writer.array(keys) }
    if let header { writer.nodeHeader(header) }
    if let change { writer.value(change) }
    if let batch { writer.value(batch) }
    if let clock { writer.array(clock) }
    if let operations { writer.uint(operations) }
    writer.buffer(value)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let fields = try reader.uint8()
    keys = fields & Fields.keys == 0 ? [] : try reader.array(minimumSize: 32)
    header = fields & Fields.header == 0 ? nil : try reader.nodeHeader()
    change = fields & Fields.change == 0 ? nil : try reader.value()
    batch = fields & Fields.batch == 0 ? nil : try reader.value()
    clock = fields & Fields.clock == 0 ? nil : try reader.array(minimumSize: PointedClockEntry.minimumSize)
    operations = fields & Fields.operations == 0 ? nil : try reader.uint()
    value = try reader.buffer()
  }
}

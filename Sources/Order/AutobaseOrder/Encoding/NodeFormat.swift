package import ByteCoding

/// The layout of a log's blocks. A log has a single format, which its first block identifies.
public enum NodeFormat: String, Hashable, Sendable, CaseIterable {
  /// Every clock contains whole keys.
  case alpha8
  /// A log contains each key once, and clocks point to it.
  case alpha9
  /// The oplog of a writer of the consensus engine.
  case v7
}

/// The role of a log in a classic format, named by the header of its first block.
public enum NodeProtocol: String, Hashable, Sendable, CaseIterable {
  /// Holds entries that a writer appended.
  case input = "@autobase/input/v1"
  /// Holds a linearized view.
  case output = "@autobase/output/v1"
}

/// The bits of the first byte of a block of ``NodeFormat/alpha9``: which fields follow.
package enum Alpha9Fields {
  package static let keys: UInt8 = 1
  package static let header: UInt8 = 2
  package static let change: UInt8 = 4
  package static let batch: UInt8 = 8
  package static let clock: UInt8 = 16
  package static let operations: UInt8 = 32
}

extension NodeFormat {
  /// The format and role of a log with this first block; nil when the block has neither a classic format nor that of an
  /// oplog. The role of an oplog is input.
  public static func detect(firstBlock block: [UInt8]) -> (format: NodeFormat, role: NodeProtocol)? {
    if let role = classicHeader(block, { reader throws(DecodingError) in try reader.nodeHeader() }) {
      return (.alpha8, role)
    }
    let alpha9 = classicHeader(block) { reader throws(DecodingError) in
      let fields = try reader.uint8()
      guard fields & Alpha9Fields.header != 0 else { return nil }
      if fields & Alpha9Fields.keys != 0 {
        for _ in 0..<(try reader.count(minimumSize: 32)) { _ = try reader.fixed32() }
      }
      return try reader.nodeHeader()
    }
    if let alpha9 { return (.alpha9, alpha9) }
    return (try? OplogMessage(decoding: block)) == nil ? nil : (.v7, .input)
  }

  private static func classicHeader(
    _ block: [UInt8], _ read: (inout Reader) throws(DecodingError) -> String?
  ) -> NodeProtocol? {
    var reader = Reader(block.span.bytes)
    guard let header = try? read(&reader) else { return nil }
    return NodeProtocol(rawValue: header)
  }
}

extension Reader {
  /// `uint` 0 for no header, otherwise 1 and the name of a protocol.
  package mutating func nodeHeader() throws(DecodingError) -> String? { try uint() == 0 ? nil : try string() }
}

extension Size {
  package mutating func nodeHeader(_ header: String?) {
    byte()
    if let header { string(header) }
  }
}

extension Writer {
  package mutating func nodeHeader(_ header: String?) {
    uint(header == nil ? 0 : 1)
    if let header { string(header) }
  }
}

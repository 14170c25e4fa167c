public import ByteCoding

/// The view blocks that a writer read while it applied a node. Readers may use it as a hint to prefetch blocks.
///
/// Encoded as `system array(uint), encryption array(uint), user array(view uint, blocks array(uint))`, framed in
/// messages (docs/reference/formats/autobase.md §2.2).
public struct Trace: Sendable, Hashable {
  /// The blocks read of one user view.
  public struct View: Sendable, Hashable {
    /// The view's index in the system's view list.
    public var view: UInt64
    /// Block indexes, in the order in which the blocks were read.
    public var blocks: [UInt64]

    /// Creates the record of one view.
    public init(view: UInt64, blocks: [UInt64]) {
      self.view = view
      self.blocks = blocks
    }
  }

  /// The blocks read of the system core.
  public var system: [UInt64]
  /// The blocks read of the encryption core.
  public var encryption: [UInt64]
  /// The blocks read of user views.
  public var user: [View]

  public init(system: [UInt64] = [], encryption: [UInt64] = [], user: [View] = []) {
    self.system = system
    self.encryption = encryption
    self.user = user
  }
}

extension Trace: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.numbers(system)
    writer.numbers(encryption)
    writer.array(user)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    system = try reader.numbers()
    encryption = try reader.numbers()
    user = try reader.array(minimumSize: 2)
  }
}

extension Trace.View: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(view)
    writer.numbers(blocks)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    view = try reader.uint()
    blocks = try reader.numbers()
  }
}

extension Size {
  fileprivate mutating func numbers(_ list: [UInt64]) {
    uint(UInt64(list.count))
    for number in list { uint(number) }
  }
}

extension Writer {
  fileprivate mutating func numbers(_ list: [UInt64]) {
    uint(UInt64(list.count))
    for number in list { uint(number) }
  }
}

extension Reader {
  fileprivate mutating func numbers() throws(DecodingError) -> [UInt64] {
    var list: [UInt64] = []
    let count = try count()
    list.reserveCapacity(count)
    for _ in 0..<count { list.append(try uint()) }
    return list
  }
}

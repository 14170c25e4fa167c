public import ByteCoding

/// The position of an entry in its batch: the number of entries before and after it.
///
/// Encoded as `index uint, rest uint`.
public struct BatchPosition: Hashable, Sendable {
  /// The number of entries before this one.
  public var index: UInt64
  /// The number of entries after this one.
  public var rest: UInt64

  /// Makes a position; by default that of a single entry.
  public init(index: UInt64 = 0, rest: UInt64 = 0) {
    self.index = index
    self.rest = rest
  }

  /// Whether this is the first entry.
  public var isFirst: Bool { index == 0 }
  /// Whether this is the last entry.
  public var isLast: Bool { rest == 0 }
  /// Whether the batch has only one entry.
  public var isSingle: Bool { index == 0 && rest == 0 }
  /// The number of entries in the batch; nil when the sum exceeds 64 bits.
  public var count: UInt64? {
    let (sum, isTooLarge) = index.addingReportingOverflow(rest)
    return isTooLarge || sum == .max ? nil : sum + 1
  }
}

extension BatchPosition: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(index)
    writer.uint(rest)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    index = try reader.uint()
    rest = try reader.uint()
  }
}

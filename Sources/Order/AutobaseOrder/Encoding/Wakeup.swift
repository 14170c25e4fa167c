public import ByteCoding

/// The writers whose logs grew while the base was not reading them, kept in the user data `autobase/wakeup` of the
/// local log.
///
/// Encoded as `count uint`, then `key fixed32, length uint` for each (docs/reference/formats/autobase.md §2.6): a clock.
public struct WakeupList: Sendable, Hashable {
  /// The writers, with the lengths that were seen.
  public var writers: [Checkout]

  public init(_ writers: [Checkout] = []) { self.writers = writers }
}

extension WakeupList: CompactCodable {
  public func encode(into writer: inout Writer) { writer.array(writers) }
  public init(from reader: inout Reader) throws(DecodingError) { writers = try reader.clock() }
}

/// The message of the core extension `autobase`, with which older peers ask which writers grew, and answer.
///
/// ```
/// version uint (0 or 1) · type uint {0: request, 1: info}
/// info: version 1: clock · version 0: array(fixed32), lengths unknown
/// ```
///
/// Source: docs/reference/formats/autobase.md §18, vectors `03-encodings`.
public struct LegacyWakeup: Sendable, Hashable {
  /// A writer whose log grew.
  public struct Writer: Sendable, Hashable {
    /// The key of the writer's log.
    public var key: Fixed32
    /// The length of the log; nil when the peer did not send it.
    public var length: UInt64?

    public init(key: Fixed32, length: UInt64?) {
      self.key = key
      self.length = length
    }
  }

  /// The version: 1, or 0 from the oldest peers.
  public var version: UInt64
  /// The writers whose logs grew; nil in a request.
  public var writers: [Writer]?

  /// Creates an answer, or a request when `writers` is nil.
  public init(writers: [Writer]? = nil) {
    version = 1
    self.writers = writers
  }
}

extension LegacyWakeup: CompactCodable {
  public func encode(into writer: inout ByteCoding.Writer) {
    writer.uint(version)
    writer.uint(writers == nil ? 0 : 1)
    guard let writers else { return }
    writer.uint(UInt64(writers.count))
    for item in writers {
      writer.fixed32(item.key)
      if version > 0 { writer.uint(item.length ?? 0) }
    }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    version = try reader.uint()
    guard version <= 1 else { throw .unknown(what: "wakeup version", value: version) }
    let type = try reader.uint()
    switch type {
    case 0: writers = nil
    case 1:
      var list: [Writer] = []
      for _ in 0..<(try reader.count(minimumSize: version == 0 ? 32 : Checkout.minimumSize)) {
        list.append(Writer(key: try reader.fixed32(), length: version == 0 ? nil : try reader.uint()))
      }
      writers = list
    default: throw .unknown(what: "wakeup type", value: type)
    }
  }
}

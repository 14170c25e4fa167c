public import Autobase
public import CompactEncoding

/// The operation that lets a registry continue after it has lost its quorum for good: it replaces the indexers without
/// their votes.
///
/// `uint` ``id`` ‖ `array` of keys, `fixed32` each ‖ `fixed32` key of the system core ‖ `uint` length of that core. A
/// node that uses this system core and has indexed it up to this length continues from there with the new indexers;
/// everything after that is ordered again. Other nodes ignore the operation, see ``Autobase``.
public struct IndexerReplacement: Sendable, Hashable {
  /// The number at the start of the message.
  public static let id: UInt64 = 4

  /// The new indexers, in the order in which they sign.
  public var indexers: [Fixed32]
  /// The state of the system core from which the new indexers continue.
  public var system: Checkout

  public init(indexers: [Fixed32], system: Checkout) {
    self.indexers = indexers
    self.system = system
  }
}

extension IndexerReplacement: CompactEncodable, CompactDecodable {
  /// Writes the operation.
  public func encode(into writer: inout Writer) {
    writer.uint(Self.id)
    writer.array(indexers)
    writer.fixed32(system.key)
    writer.uint(system.length)
  }

  /// Reads the operation.
  ///
  /// - Throws: `unknown` when the message is another operation.
  public init(from reader: inout Reader) throws(DecodingError) {
    let id = try reader.uint()
    guard id == Self.id else { throw .unknown(what: "operation", value: id) }
    indexers = try reader.array(minimumSize: 32)
    system = Checkout(key: try reader.fixed32(), length: try reader.uint())
  }
}

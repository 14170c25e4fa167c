import CompactEncoding
import Hypercore
import HypercoreCrypto
import RecordStream
import Registry

/// How much of an order was applied to a view. Several states are stored with the view's log: the last one, and earlier
/// ones to return to.
///
/// The key is the number of nodes, 8 bytes, big endian. The value is 32 bytes digest ‖ `uint` viewLength ‖ four lists
/// of writers, see ``AppliedMembers``.
struct AppliedState: Hashable {
  var nodes: UInt64 = 0
  /// Identifies these nodes: `H( previous digest ‖ writer ‖ index in its log ‖ block )`, beginning with 32 zero bytes,
  /// or with a hash of the signed state before them. That state is stored as the one after 0 nodes.
  var digest = Fixed32()
  var viewLength: UInt64 = 0
  /// The writers after these nodes.
  var membership = AppliedMembers()

  mutating func add(_ node: StreamNode) {
    nodes += 1
    var hasher = Blake2b()
    hasher.update(digest)
    hasher.update(node.core)
    hasher.update(node.seq)
    hasher.update(node.block)
    digest = hasher.finalize32()
  }

  var key: [UInt8] { nodes.sortableBytes }

  /// The stored states after so many nodes, in their order.
  static func all(of log: Hypercore, in range: Range<UInt64> = 0..<1 << 56) throws -> [AppliedState] {
    try log.locals(from: range.lowerBound.sortableBytes, to: range.upperBound.sortableBytes)
      .compactMap { try AppliedState(key: $0.key, value: $0.value) }
  }

  init() {}

  /// Decodes a stored state; nil when the key belongs to something else.
  init?(key: [UInt8], value: [UInt8]) throws(DecodingError) {
    guard key.count == 8 else { return nil }
    self = try AppliedState(decoding: value)
    nodes = key.reduce(0) { $0 << 8 | UInt64($1) }
  }
}

extension UInt64 {
  /// Eight bytes that sort as the number does.
  var sortableBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}

extension AppliedState: CompactEncodable, CompactDecodable {
  func encode(into writer: inout Writer) {
    writer.fixed32(digest)
    writer.uint(viewLength)
    membership.encode(into: &writer)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    digest = try reader.fixed32()
    viewLength = try reader.uint()
    membership = try reader.value()
  }
}

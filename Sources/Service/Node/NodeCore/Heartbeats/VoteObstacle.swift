package import ByteCoding

/// Why a node that is up cannot vote. Its heartbeats say so, since they go on while its `order` stage or its disk is dead.
package struct VoteObstacle: Hashable, Sendable {
  /// A ``NodeStatus/Reason`` in that node's own status.
  package let reason: String
  /// Whether it has lasted longer than the start of a node takes.
  package let isLasting: Bool

  package static let lastingMilliseconds: UInt64 = 10_000

  package init(reason: String, isLasting: Bool) {
    // The word comes from a peer, and is printed.
    self.reason = String(reason.filter { $0.isASCII && ($0.isLetter || $0 == "-") }.prefix(32))
    self.isLasting = isLasting
  }
}

extension VoteObstacle: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.string(reason)
    writer.bool(isLasting)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    self.init(reason: try reader.string(), isLasting: try reader.bool())
  }
}

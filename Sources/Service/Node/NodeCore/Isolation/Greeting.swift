import ByteCoding

/// What a node adds to the handshake of the cards' channel, so that its peer can isolate it before any block is exchanged
/// (docs/internals/adr/0050-clones-and-restored-clusters.md).
struct Greeting: Equatable {
  var run: NodeRun?
  /// The ``RestoreMark/id`` of the node's cluster; nil if the cluster was never restored.
  var restore: Fixed32?
}

extension Greeting: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.array([run].compactMap(\.self))
    writer.array([restore].compactMap(\.self))
  }

  init(from reader: inout Reader) throws(DecodingError) {
    run = (try reader.array(minimumSize: 16) as [NodeRun]).first
    restore = (try reader.array(minimumSize: 32) as [Fixed32]).first
  }
}

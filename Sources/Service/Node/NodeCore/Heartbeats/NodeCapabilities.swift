import ByteCoding
import Registry

/// The end of a card: what other members may expect of the node. That it is there says that the node also signs after operations
/// of programs that have changed nothing.
package struct NodeCapabilities: Hashable {
  /// Whether the node takes part in a `Lockstep`.
  package var takesTurns = true
  /// Nil if the node does not say.
  var programs: ProgramList?
  /// See ``NodeRun/place``; nil from an earlier release.
  var place: UInt64?
}

extension NodeCapabilities: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.bool(takesTurns)
    writer.bool(programs != nil)
    if let programs { writer.value(programs) }
    if let place { writer.uint64(place) }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    takesTurns = try reader.bool()
    if try reader.bool() { programs = try reader.value(ProgramList.self) }
    place = try? reader.uint64()
  }
}

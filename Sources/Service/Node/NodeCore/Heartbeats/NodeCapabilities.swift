import ByteCoding
import Registry

/// The last part of a card: what other members may expect of the node. Its presence also means that the node signs
/// after program operations that changed nothing.
package struct NodeCapabilities: Hashable {
  /// Whether the node takes part in a `Lockstep`.
  package var takesTurns = true
  /// The programs that the node has; nil if its card does not list them.
  var programs: ProgramList?
  /// See ``NodeRun/place``; nil from an earlier release.
  var place: UInt64?
  /// The settings that the node enforces; nil before the first one.
  var settings: SettingStamps?
}

extension NodeCapabilities: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.bool(takesTurns)
    writer.bool(programs != nil)
    if let programs { writer.value(programs) }
    guard let place else { return }
    writer.uint64(place)
    if let settings { writer.value(settings) }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    takesTurns = try reader.bool()
    if try reader.bool() { programs = try reader.value(ProgramList.self) }
    place = try? reader.uint64()
    settings = try? reader.value()
  }
}

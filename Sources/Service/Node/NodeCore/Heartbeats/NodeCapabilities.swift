import ByteCoding
import Registry

/// The last part of a card: what other members may expect of the node. Its presence also means that the node signs
/// after program operations that changed nothing.
package struct NodeCapabilities: Hashable {
  /// Whether the node takes part in a `Lockstep`.
  package var takesTurns = true
  /// The programs that the node has; nil if its card does not list them.
  var programs: ProgramList?
  /// See ``NodeRun/place``; nil in a stored card of a release before 0.4.0.
  var place: UInt64?
  /// The settings that the node enforces; nil before the first one.
  var settings: SettingStamps?
  /// Whether the node runs with `--backup`.
  package var makesBackups = false
  package var lastBackup = LastBackup()
  var voteObstacle: VoteObstacle?
}

extension NodeCapabilities: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.bool(takesTurns)
    writer.bool(programs != nil)
    if let programs { writer.value(programs) }
    guard let place else { return }
    writer.uint64(place)
    let tellsOfBackups = makesBackups || lastBackup != LastBackup() || voteObstacle != nil
    // Zeros stand for no settings, since the layout has no flag for their absence.
    if settings != nil || tellsOfBackups { writer.value(settings ?? SettingStamps()) }
    guard tellsOfBackups else { return }
    writer.bool(makesBackups)
    writer.value(lastBackup)
    if let voteObstacle { writer.value(voteObstacle) }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    takesTurns = try reader.bool()
    if try reader.bool() { programs = try reader.value(ProgramList.self) }
    place = try? reader.uint64()
    settings = try? reader.value()
    guard settings != nil, let flag = try? reader.bool() else { return }
    (makesBackups, lastBackup) = (flag, (try? reader.value()) ?? LastBackup())
    voteObstacle = try? reader.value()
    if settings == SettingStamps() { settings = nil }
  }
}

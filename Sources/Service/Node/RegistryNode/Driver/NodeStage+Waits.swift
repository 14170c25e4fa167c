import Basics

extension NodeStage {
  /// Reports the stages that are missing or hang, and the problems of the others. Empty if no stage runs.
  ///
  /// - Parameter restart: gives the command that brings a stage back.
  package static func waits(directory: String, restart: (NodeStage) -> String? = { _ in nil }) -> [NodeWait] {
    let notes = allCases.map { StageNotes.read($0, in: directory) }
    guard notes.contains(where: { $0 != nil }) else { return [] }
    return zip(allCases, notes).flatMap { $0.waits($1, in: directory, restart: restart) }
  }

  /// What keeps this stage from its work, given its note.
  func waits(_ note: StageNote?, in directory: String, restart: (NodeStage) -> String? = { _ in nil }) -> [NodeWait] {
    guard let note else { return [NodeWait(.stage, absence(restart: restart(self)))] }
    let rest = StageNotes.uptime - min(note.lastStepTime, StageNotes.uptime)
    // Each status request goes to the `peers` stage, which reveals sooner that it hangs.
    guard self != .peers, note.lastStepTime > 0, rest > Self.hangSeconds else { return note.waits }
    let process = holder(directory: directory).map { " (process \($0))" } ?? ""
    let text = "the stage \(rawValue)\(process), which has made no progress for \(rest) s: kill it, and start it again"
    return [NodeWait(.stage, text)] + note.waits
  }

  /// How long a stage may take no step before it counts as hung. Even an idle stage takes a step each second.
  private static let hangSeconds: UInt64 = max(5, TimeScale.scaled(15))
}

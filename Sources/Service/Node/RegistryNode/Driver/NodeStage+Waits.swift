import Basics

extension NodeStage {
  /// The stages that are missing or hang, and what keeps the others from their work. Nothing unless one of them runs.
  package static func waits(directory: String) -> [NodeWait] {
    let notes = allCases.map { StageNotes.read($0, in: directory) }
    guard notes.contains(where: { $0 != nil }) else { return [] }
    return zip(allCases, notes).flatMap { stage, note in
      guard let note else { return [NodeWait(.stage, stage.absence)] }
      let rest = StageNotes.uptime - min(note.pulse, StageNotes.uptime)
      // The stage for peers is asked for each status, which shows its silence sooner.
      guard stage != .peers, note.pulse > 0, rest > patienceSeconds else { return note.waits }
      let process = stage.holder(directory: directory).map { " (process \($0))" } ?? ""
      let text =
        "the stage \(stage.rawValue)\(process), which has made no progress for \(rest) s: kill it, and start it again"
      return [NodeWait(.stage, text)] + note.waits
    }
  }

  /// A stage takes a step each second, also when it has nothing to do.
  private static let patienceSeconds: UInt64 = max(5, TimeScale.scaled(15))
}

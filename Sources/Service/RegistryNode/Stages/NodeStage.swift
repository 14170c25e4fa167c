import Basics

/// One of the three processes that a node can run as, instead of one.
package enum NodeStage: String, CaseIterable, Sendable {
  /// Exchanges blocks and cards with peers, and has the node's addresses.
  case peers
  /// Orders and applies log entries, votes and signs.
  case order
  /// Answers callers.
  case calls

  /// The command that runs the stage.
  package var command: String {
    switch self {
    case .peers: "hc-log replicate --live --base"
    case .order: "ab-linearize follow --namespace registry"
    case .calls: "rpc-serve --calls-only"
    }
  }

  /// Whether the stage takes an option of `registry-admin run`.
  package func takes(_ option: String) -> Bool {
    switch option {
    case "-s", "--store", "--storage", "--sync", "-q", "--quiet", "--errors", "--color", "--colour", "--json": true
    case "--ack-interval", "--ack-threshold", "--write-delay": self == .order
    case "--listen", "--peer", "--dht", "--dht-port", "--advertise", "--name", "--share", "--keep", "--ready-fd":
      self == .peers
    // The stage for peers lets in those who have a right, and the stage for calls decides what they may do.
    case "--rights", "--allow-write", "--admin", "--open-write", "--drives", "--max-connections", "--timeout", "-v",
      "--verbose":
      self != .order
    default: self == .calls
    }
  }

  package var absence: String { "the stage \(rawValue), which is not running: `\(command)` starts it" }

  /// The file in the store's folder that the stage locks, and in which it keeps its ``StageNote``.
  func path(in directory: String) -> String { directory + "/node." + rawValue }

  /// The process that runs the stage on a store; nil when none does.
  package func holder(directory: String) -> Int32? { NodeLock.holder(of: path(in: directory)) }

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

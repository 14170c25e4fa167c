import ArgumentParser
import Corestore
import Glibc
import NodeServer
import RegistryNode
import StoreToolKit
import ToolKit

struct StatusCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status", abstract: "Show the node's health, the members, and what the node is waiting for.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(
    name: .customLong("wait-synced"),
    help: "First wait until this node has fetched all log entries that its peers have.")
  var waitSynced = false

  @Flag(name: .customLong("wait-indexed"), help: "First wait until everything that this node has is final and signed.")
  var waitIndexed = false

  @Flag(
    name: .customLong("check"), help: "Check the node's health: exit with status 1 if it needs attention, and say why.")
  var isCheck = false

  @Flag(
    name: .customLong("check-release"), help: "Exit with status 1 unless the node runs the same release as this tool.")
  var checksRelease = false

  @Option(
    name: .customLong("timeout"), help: ArgumentHelp("How long to wait at most (default: 60s).", valueName: "time"))
  var timeout: DurationArgument?

  func run() throws {
    let directory = try location.resolve().path
    let store = try open(directory)
    let time = try Settings.timeoutMilliseconds(timeout, default: 60_000)
    var patience = WaitDeadline(directory: directory, milliseconds: time)
    var last: NodeReport?
    while true {
      // The node's answer counts towards the time limit for waiting.
      let limit = waitSynced || waitIndexed ? patience.rest : .max
      let live = LiveStatus.ask(
        directory: directory,
        timeoutMilliseconds: max(1, min(LiveStatus.patienceMilliseconds, Int32(clamping: limit))))
      let (report, isAwaited) = try store.read {
        let node = try RegistryNode(store)
        var report = try NodeReport(node, directory: directory, live: live, options)
        let isAwaited = waitSynced && !report.hasAllOfPeers || waitIndexed && !report.status.isIndexed
        if !isAwaited {
          try report.countEntries(node)
          report.measureHistory(node)
        }
        return (report, isAwaited)
      }
      if isAwaited, patience.wait() {
        try store.checkFiles()
        if live.status != nil || limit >= 1_000 { last = report }
        continue
      }
      // The last question may have left the node no time to answer.
      if isAwaited {
        throw timedOut(
          live.status == nil && limit < 1_000 ? last ?? report : report, DurationArgument(milliseconds: time))
      }
      let output = Output.standard()
      if options.json {
        try output.line(report.object(options))
      } else if output.isBrief {
        try report.writeBrief(to: output, options)
      } else {
        try report.write(to: output, options)
      }
      try output.flush()
      if waitSynced, !report.isSynced {
        Messages.warning("this node is missing some writes, and cannot fetch them because no connected peer has them")
      }
      if checksRelease { try ReleaseCheck(report).require() } else { ReleaseCheck(report).warn() }
      return try check(report)
    }
  }

  /// Opens the store. If there is none, a node that is still running knows what happened to it.
  private func open(_ directory: String) throws -> Corestore {
    do { return try location.openNode(isReadOnly: true) } catch {
      guard let problem = LiveStatus.ask(directory: directory).status?.storeProblem else { throw error }
      throw ToolError(
        .temporary, "the running node has lost its store: \(problem.text)", hints: problem.remedy.map { [$0] } ?? [])
    }
  }

  /// For monitoring: reports each problem as a message, and ends with exit status 1 if there is any.
  private func check(_ report: NodeReport) throws {
    guard isCheck else { return }
    let problems = report.problems
    for problem in problems { Messages.error(report.nodes.beside(problem.aimed(from: report.keys.local).sentence)) }
    if !problems.isEmpty { throw ExitCode(ExitStatus.negative.rawValue) }
  }

  private func timedOut(_ report: NodeReport, _ time: DurationArgument) -> ToolError {
    let waits = report.status.waits
    return ToolError(
      .temporary,
      "timed out after \(time): the node "
        + "\(waitSynced && !report.hasAllOfPeers ? "has not synced with its peers" : "has not finished indexing and signing")",
      hints: waits.isEmpty
        ? ["the node reports nothing that it is waiting for"]
        : waits.map { "the node waits for \(report.nodes.beside($0.aimed(from: report.keys.local).text))" })
  }
}

/// Limits how long a command waits. Each wait ends when the store changes, or after a moment, since the store does
/// not show what peers announce.
struct WaitDeadline {
  private let watcher: StoreWatcher
  private let end: ContinuousClock.Instant
  /// The least time between two looks. It grows, since a node that catches up commits hundreds of times a second.
  private var pauseMilliseconds: Int64 = 0

  init(directory: String, milliseconds: Int64) {
    watcher = StoreWatcher(directory: directory)
    end = ContinuousClock.now + .milliseconds(milliseconds)
  }

  var rest: Int64 {
    let rest = end - ContinuousClock.now
    return rest > .zero ? rest.components.seconds * 1000 + rest.components.attoseconds / 1_000_000_000_000_000 + 1 : 0
  }

  /// Waits for a change.
  ///
  /// - Returns: false when the time is over.
  mutating func wait() -> Bool {
    let rest = rest
    guard rest > 0 else { return false }
    let pause = min(rest, pauseMilliseconds)
    pauseMilliseconds = min(pause + 2, 200)
    usleep(UInt32(pause) * 1_000)
    _ = watcher.wait(timeoutMilliseconds: Int(min(rest, 250) - pause))
    return true
  }
}

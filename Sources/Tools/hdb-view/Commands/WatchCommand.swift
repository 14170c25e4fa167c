import ArgumentParser
import Corestore
import HyperDB
import Hypercore
import IndexEncoder
import ToolKit

struct WatchCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "watch", abstract: "Print changes of the records as they are committed.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var nodes: NodeOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var versions: VersionChanges
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("count"), help: ArgumentHelp("End after this many changes.", valueName: "n"))
  var count: Int?

  @Option(name: .customLong("timeout"), help: ArgumentHelp("End after this time.", valueName: "time"))
  var timeout: DurationArgument?

  func validate() throws {
    if let count, count < 1 { throw ValidationError("--count must be at least 1") }
  }

  func run() throws {
    let clock = ContinuousClock()
    let deadline = timeout.map { clock.now + .milliseconds($0.milliseconds) }
    let opened = try OpenView(location, view, Fetching(nodes: nodes), version, follows: true)
    // Made before the first read, so that no commit in between is missed.
    let watcher = opened.remote == nil ? StoreWatcher(directory: try location.resolve().path) : nil
    // A compaction can keep changes whose states it gives up.
    var start: UInt64?
    if case .number(let length)? = version.at, case let cut = try opened.current().cut,
      (cut.start..<cut.state).contains(length)
    {
      start = length
    }
    let first = try opened.reading(at: start == nil ? version.at : nil)
    var known = try opened.read { try KnownLengths(first.state, from: start ?? first.length) }
    first.state.warnOfCut(from: start ?? first.length)
    var left = count ?? Int.max
    // How far the changes are printed, for another attempt after a connection has ended among them.
    var printed: (start: UInt64, count: Int)?
    func report() throws {
      var next = known
      // Read the first changes together with the state: a moment later, the order may have replaced them.
      let (state, change, specification, changes, head) = try opened.read {
        let state = try opened.current()
        let change = try next.take(state)
        // Any new block may hold another definition.
        let specification = change.start < state.length ? try opened.specification(of: state) : first.specification
        if change.start > 1, change.start < state.cut.start { throw state.givenUp(change.start) }
        var changes = try state.changes(
          in: state.database(specification, at: state.length), Bounds(gte: Int64(change.start)),
          withVersions: versions.areShown)
        let head = Portion(limit: 500) { try changes.next().map { try AuthoredChange($0, in: state) } }
        return (state, change, specification, changes, head)
      }
      let writer = ChangeWriter(specification, options)
      defer { try? writer.flush() }
      if printed?.start != change.start {
        if change.isTruncation || printed != nil { try writer.truncate(to: change.start) }
        printed = (change.start, 0)
      }
      var (later, skipped) = (changes, printed?.count ?? 0)
      let rest = { left > 0 ? try later.next().map { try AuthoredChange($0, in: state) } : nil }
      try opened.forEach(after: head, rest) { change in
        guard skipped == 0 else { return skipped -= 1 }
        guard left > 0 else { return }
        left -= 1
        printed?.count += 1
        try writer.write(change)
      }
      try writer.flush()
      (known, printed) = (next, nil)
    }
    while true {
      if let remote = opened.remote { try remote.persisting(report) } else { try report() }
      if left == 0 { return }
      let rest = deadline.map { clock.now.duration(to: $0).milliseconds }
      if let rest, rest <= 0 { break }
      _ = watcher?.wait(timeoutMilliseconds: min(rest ?? 60_000, 60_000))
      try opened.remote?.wait(milliseconds: rest ?? .max)
      try opened.checkFiles()
    }
    // Reaching the timeout is a failure only if --count asked for more changes.
    if count != nil { throw ToolError(.temporary, "timed out with \(counted(left, "change")) missing") }
  }
}

extension Duration {
  fileprivate var milliseconds: Int {
    let (seconds, attoseconds) = components
    return Int(clamping: seconds * 1000 + (attoseconds + 999_999_999_999_999) / 1_000_000_000_000_000)
  }
}

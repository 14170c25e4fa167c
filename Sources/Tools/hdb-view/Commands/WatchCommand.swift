import ArgumentParser
import Corestore
import HyperDB
import Hyperbee
import Hypercore
import Registry
import RegistryNode
import ToolKit

struct WatchCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "watch", abstract: "Print changes of the records as they are signed.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var nodes: NodeOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var versions: VersionChanges
  @OptionGroup var options: OutputOptions

  @Option(
    help: ArgumentHelp(
      "Begin after this position in the change feed, and print each change's position. Give 0 "
        + "to print all changes, or the word now to print only new changes.",
      valueName: "position"))
  var since: String?

  @Option(help: ArgumentHelp("Only changes of this collection.", valueName: "name"))
  var collection: String?

  @Option(help: ArgumentHelp("Only changes of records whose key begins with this prefix.", valueName: "text"))
  var prefix: String?

  @Option(name: .customLong("count"), help: ArgumentHelp("Exit after this many changes.", valueName: "n"))
  var count: Int?

  @Option(name: .customLong("timeout"), help: ArgumentHelp("Exit after this time.", valueName: "time"))
  var timeout: DurationArgument?

  /// How often a fresh watch lets a majority confirm the view. A node that is cut off looks like a quiet database.
  private static let confirmationInterval = Duration.milliseconds(TimeScale.scaled(UInt64(15_000)))

  /// A request for votes counts for longer than this, and each one costs the node a status.
  private static let voteRequestInterval = Duration.milliseconds(50)

  private var isOnlySigned: Bool { version.consistency != .local }

  func validate() throws {
    if let count, count < 1 { throw ValidationError("--count must be at least 1") }
    if since != nil, version.at != nil, !version.isSigned {
      throw ValidationError("--since and --at cannot be combined, because both say where to begin")
    }
  }

  func run() throws {
    let deadline = timeout.map { ContinuousClock.now + .milliseconds($0.milliseconds) }
    let opened = try OpenView(location, view, Fetching(nodes: nodes), version, follows: true)
    // Made before the first read, so that no commit in between is missed.
    let watcher = opened.remote == nil ? StoreWatcher(directory: try location.resolve().path) : nil
    do { try watch(opened, watcher, until: deadline) } catch let unknown as UnknownSchema {
      guard since == nil, collection == nil, prefix == nil else { throw unknown }
      unknown.warn()
      try watchRaw(opened, watcher, until: deadline, from: version.at ?? (unknown.wasEmpty ? .number(0) : .signed))
    }
  }

  /// Prints only signed changes, which nothing takes back.
  private func watchRaw(
    _ opened: OpenView, _ watcher: StoreWatcher?, until deadline: ContinuousClock.Instant?, from start: LengthArgument
  ) throws {
    var (next, left) = (try opened.rawState(at: start).length, count ?? .max)
    while true {
      try opened.persisting(location) {
        let (state, end) = try opened.rawState(at: .signed)
        guard end > next else { return }
        left -= try RawWriter(opened, options).writeChanges(of: state, in: next..<end, limit: left)
        next = end
      }
      if left == 0 { return }
      let rest = deadline.map { ContinuousClock.now.duration(to: $0).milliseconds } ?? 60_000
      if rest <= 0 { return try timeOut(missing: left) }
      _ = watcher?.wait(timeoutMilliseconds: rest)
      try opened.remote?.wait(milliseconds: rest)
      try opened.checkFiles()
    }
  }

  private func watch(_ opened: OpenView, _ watcher: StoreWatcher?, until deadline: ContinuousClock.Instant?) throws {
    let clock = ContinuousClock()
    var (cursor, specification) = try opened.persisting(location) { try begin(opened) }
    var left = count ?? Int.max
    // Whether the view has all that was signed before the cursor's position was.
    var isCurrent = version.consistency == .fresh
    // The timeout does not cut off the changes before this length, which the view had in time.
    var dueLength: UInt64?
    var (hasUnsigned, nextVoteRequest) = (false, clock.now)
    func report() throws -> ChangeCursor.Portion {
      var moved = cursor
      // One transaction for the state and its changes: a moment later, the order may have replaced them.
      let (portion, changes) = try opened.read {
        let state = try opened.current()
        if dueLength == nil || deadline.map({ clock.now < $0 }) != false { dueLength = state.length }
        hasUnsigned = state.signedLength < state.length
        // Any new block may hold another definition.
        specification = try opened.specification(of: state)
        let end = try specification.definition.flatMap {
          try DatabaseView.lengthBeforeDrop(of: $0, in: Hyperbee(state.log), signed: state.signedLength)
        }
        if let end { specification = try opened.specification(of: state, at: end) }
        var source = opened.changeSource(state) { state.database(specification, at: end ?? state.length) }
        (source.definition, source.end) = (specification.definition, end)
        let portion = try moved.read(source, limit: left) { isCurrent }
        return (portion, try portion.events.map { try $0.change.map { try AuthoredChange($0, in: state) } })
      }
      let writer = ChangeWriter(specification, options)
      for (event, change) in zip(portion.events, changes) {
        try writer.write(event, change, withPosition: since != nil)
      }
      if since != nil, let position = portion.progress { try writer.write(progress: position) }
      try writer.flush()
      (cursor, left) = (moved, left - changes.count { $0 != nil })
      // A store never lags behind a position that it has given itself. The next peer may.
      if !portion.isAhead { isCurrent = opened.remote == nil }
      return portion
    }
    var confirmation = version.consistency == .fresh ? clock.now + Self.confirmationInterval : nil
    while true {
      let portion = try opened.persisting(location, report)
      if left == 0 { return }
      if portion.isAhead {
        try catchUp(opened)
        isCurrent = true
      }
      if portion.isAhead || portion.hasMore && cursor.position?.length ?? 0 < dueLength ?? 0 { continue }
      let rest = deadline.map { clock.now.duration(to: $0).milliseconds }
      if let rest, rest <= 0 { break }
      if isOnlySigned, hasUnsigned, opened.node != nil, clock.now >= nextVoteRequest {
        LiveStatus.requestVotes(directory: try location.resolve().path)
        nextVoteRequest = clock.now + Self.voteRequestInterval
      }
      let pause = confirmation.map { clock.now.duration(to: $0).milliseconds } ?? 60_000
      if pause <= 0 {
        try opened.catchUp(location, Fetching(nodes: nodes))
        confirmation = clock.now + Self.confirmationInterval
        continue
      }
      _ = watcher?.wait(timeoutMilliseconds: min(rest ?? pause, pause))
      try opened.remote?.wait(milliseconds: rest ?? .max)
      try opened.checkFiles()
    }
    try timeOut(missing: left)
  }

  /// Reaching the timeout is a failure only if --count asked for more changes.
  private func timeOut(missing left: Int) throws {
    if count != nil { throw ToolError(.temporary, "timed out while waiting for \(counted(left, "more change"))") }
  }

  private func begin(_ opened: OpenView) throws -> (ChangeCursor, Specification) {
    let newest = try opened.reading(at: nil)
    let (state, specification) = (newest.state, newest.specification)
    do {
      var start = try since.flatMap { $0 == "now" ? nil : try ChangePosition($0) }
      if since == nil, let at = version.at {
        // A compaction can keep changes whose states it gives up.
        let length =
          if case .number(let length) = at, (state.cut.start..<state.cut.state).contains(length) { length } else {
            try opened.read { try state.length(at, specification) }
          }
        state.warnOfCut(from: length)
        start = ChangePosition(length: length)
      }
      let records = try (collection ?? prefix).map { _ in
        try specification.records(of: specification.collection(named: collection))
      }
      let filter = try ChangeFilter(records, prefix: prefix, withVersions: versions.areShown)
      return (ChangeCursor(after: start, filter, isOnlySigned: isOnlySigned), specification)
    } catch let error as FormError {
      throw ToolError(.usage, "\(error)")
    }
  }

  /// Finds out whether a view that ends before the position only lags.
  private func catchUp(_ opened: OpenView) throws {
    do { try opened.catchUp(location, Fetching(nodes: nodes)) } catch let error as any ToolErrorConvertible {
      throw ToolError(
        .temporary,
        "this node has not reached the position given with --since: the node "
          + "is lagging, or was restored from an older backup",
        hints: [
          error.toolError.message, "try again later, or discard your copy of the records and start over with --since 0",
        ])
    }
  }
}

extension Duration {
  fileprivate var milliseconds: Int {
    let (seconds, attoseconds) = components
    return Int(clamping: seconds * 1000 + (attoseconds + 999_999_999_999_999) / 1_000_000_000_000_000)
  }
}

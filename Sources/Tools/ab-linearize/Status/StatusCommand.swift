import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import GraphDrawing
import Hypercore
import RegistryNode
import ToolKit

struct StatusCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status", abstract: "Show the state of a base and what it waits for.")

  @OptionGroup var sources: LogSources
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("check"), help: "Exit with status 1 unless everything is indexed and signed.")
  var check = false

  @Flag(
    name: .customLong("wait-indexed"),
    help: """
      Wait until all log entries are indexed and signed; if <length> is \
      given, wait only for that many blocks of the view.
      """)
  var waitIndexed = false

  @Flag(
    name: .customLong("wait-synced"),
    help: "Wait until this store has fetched and ordered every block that it knows to exist.")
  var waitSynced = false

  @Option(
    name: .customLong("timeout"), help: ArgumentHelp("How long to wait at most (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  @Argument(help: "With --wait-indexed: how many blocks of the view must be indexed and signed.")
  var length: UInt64?

  func validate() throws {
    if length != nil, !waitIndexed {
      throw ValidationError("the argument <length> can be given only with --wait-indexed")
    }
    if !sources.isOfBase, waitIndexed || waitSynced {
      throw ValidationError("--wait-indexed and --wait-synced cannot be combined with --stdin, --archive or --input")
    }
  }

  func run() throws {
    let opened = try sources.openBase()
    guard let store = opened?.store, opened?.isKept == true else {
      if waitIndexed || waitSynced {
        throw ToolError(
          .usage,
          "waiting would never end: this store holds only copies of the base's "
            + "logs, and no process applies their log entries",
          hint: "run \(here: "ab-linearize follow --base KEY") to keep the base up to date in this store")
      }
      let logs = try OpenLogs(sources, in: opened?.store)
      let told = try logs.naming { try logs.read { try ToldStatus(logs) } }
      return try write(told.status, [:], told.unknown) { (logs.names, nil) }
    }
    // Create the watcher before the first look, so that it does not miss a commit in between.
    let directory = try sources.location.resolve().path
    let watcher = waitIndexed || waitSynced ? StoreWatcher(directory: directory) : nil
    let status = try watcher.map { try wait(store, in: directory, $0) } ?? look(store)
    try write(status, lastSeen(status, store), MoreWait.disk(directory)) {
      let answer = LiveStatus.ask(directory: directory, timeoutMilliseconds: Self.answerMilliseconds)
      return (try WriterNames(store), answer.status)
    }
  }

  /// How long the store's node may take to say which writers are up.
  private static let answerMilliseconds: Int32 = 2_000

  /// - Parameter writers: finds the writers' names, and asks the running node. Only the brief form needs that.
  private func write(
    _ status: AutobaseStatus, _ lastSeen: [Fixed32: UInt64], _ more: [MoreWait],
    writers: () throws -> (names: WriterNames, live: LiveStatus?)
  ) throws {
    let output = Output.standard()
    if options.json {
      try output.line(StatusRecord(options).json(status, lastSeen, more))
    } else if output.isBrief {
      let (known, live) = try writers()
      let names = known.shown(status.writers.map(\.key) + status.indexers, hex: options.hex, isBrief: true)
      try BriefStatusText(status, lastSeen, more, names: names, live: live).write(to: output)
    } else {
      try StatusText(status, lastSeen, more, options).write(to: output)
    }
    try output.flush()
    if check, !status.waits.isEmpty || !more.isEmpty { throw NegativeAnswer() }
  }

  private func look(_ store: Corestore) throws -> AutobaseStatus {
    try store.read { try sources.base.open(store).status() }
  }

  /// The node answers each request for votes with its whole status, so the command does not send one for every commit.
  private static let requestInterval = Duration.milliseconds(100)

  /// Checks the status after every commit until nothing is missing.
  private func wait(_ store: Corestore, in directory: String, _ watcher: StoreWatcher) throws -> AutobaseStatus {
    let clock = ContinuousClock()
    let deadline = clock.now + .milliseconds(try Settings.timeoutMilliseconds(timeout))
    var nextRequest = clock.now
    while true {
      let status = try look(store)
      let waits = missing(status)
      if waits.isEmpty { return status }
      let rest = clock.now.duration(to: deadline) / .milliseconds(1)
      guard rest > 0 else {
        throw ToolError(
          .temporary, "timed out: the base still waits for \(waits[0])",
          hints: waits.dropFirst().map { "the base also waits for \($0)" })
      }
      // The goal moves while others write, so one request for votes at the start would not be enough.
      if waitIndexed, clock.now >= nextRequest {
        LiveStatus.requestVotes(directory: directory)
        nextRequest = clock.now + Self.requestInterval
      }
      _ = watcher.wait(timeoutMilliseconds: Int(min(rest.rounded(.up), 60_000)))
      try store.checkFiles()
    }
  }

  /// What the user asked to wait for and is still missing; empty when nothing is.
  private func missing(_ status: AutobaseStatus) -> [String] {
    (waitIndexed ? unindexed(status) : []) + (waitSynced ? unsynced(status) : [])
  }

  private func unindexed(_ status: AutobaseStatus) -> [String] {
    let waits = status.waits.map(text)
    guard let length, let view = status.views.first else { return waits }
    let done = min(view.indexedLength, view.signedLength)
    return done >= length ? [] : ["block \(length - 1) of the view (blocks indexed and signed so far: \(done))"] + waits
  }

  private func unsynced(_ status: AutobaseStatus) -> [String] {
    let waits = status.waits.filter { wait in
      switch wait {
      case .blocks, .frozen, .conflict, .obstacle: true
      case .firstNode: status.writers.allSatisfy { $0.length == 0 }
      default: false
      }
    }
    let unread = status.writers.filter { !$0.isFrozen && $0.missing == nil && $0.orderedLength < $0.length }
    return waits.map(text) + unread.map { "the log \(options.text($0.key)) to be ordered" }
  }

  private func text(_ wait: AutobaseStatus.Wait) -> String { wait.text { options.text($0) } }

  /// When each writer's log last grew in this store, in milliseconds since 1970.
  private func lastSeen(_ status: AutobaseStatus, _ store: Corestore) throws -> [Fixed32: UInt64] {
    var times: [Fixed32: UInt64] = [:]
    for writer in status.writers where writer.length > 0 && times[writer.key] == nil {
      guard try store.has(key: writer.key) else { continue }
      let time = try store.get(key: writer.key, isReadOnly: true).head().timestamp
      if time > 0 { times[writer.key] = time }
    }
    return times
  }
}

import ArgumentParser
import Corestore
import Glibc
import JSON
import NodeServer
import NodeToolKit
import RegistryNode
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

struct StartCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "start", abstract: "Start a node in the background, and remember its options.",
    discussion: "The command returns once the node is ready and, if it was invited, has joined.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @OptionGroup var removal: OptionRemoval

  @Option(help: ArgumentHelp("How long to wait for the node at most (default: 60s).", valueName: "time"))
  var wait: DurationArgument?

  @Argument(
    parsing: .allUnrecognized,
    help: ArgumentHelp(
      "Any option of `registry-admin run`; it replaces a saved option of that name. The usual ones:",
      discussion: """
        --schema <file>       Create a database of your own from this schema.
        --public              Create a database that everybody can read.
        --join <invitation>   Join with an invitation from `registry-admin invite`.
        \(RunCommand.usualOptions)
        """, valueName: "run options"))
  var words: [String] = []

  func run() throws {
    let directory = Folder.absolute(try location.resolve().path)
    let time = DurationArgument(milliseconds: try Settings.timeoutMilliseconds(wait, default: 60_000))
    try SavedOptions(directory: directory).refuseAsRoot()
    var patience = WaitDeadline(directory: directory, milliseconds: time.milliseconds)
    let (command, node, isNew, wasRunning) = try launch(in: directory, &patience)

    var hasWaited = false
    var hasWarned = false
    while node.isReady, !command.founding.cluster.isGiven, NodeRole(in: command.location)?.isJoining == true {
      try node.requireRunning()
      hasWaited = true
      if !hasWarned, let wait = waits(command.location, directory, onlyForPrograms: true).first {
        Messages.warning(wait)
        hasWarned = true
      }
      guard patience.wait() else { throw node.timeout("joined within \(time)", waits(command.location, directory)) }
    }
    guard node.isReady || node.clusterWait != nil else { throw node.timeout("begun to serve within \(time)", []) }

    let after = NodeRole(in: command.location)
    let outcome =
      switch after {
      case nil: "waiting"
      case let after? where hasWaited || isNew && !after.isRecovering: after.isFounder ? "created" : "joined"
      default: wasRunning ? "running" : "resumed"
      }
    // In a private database, a new member and the others reconnect once they know each other. The joining ends with that, or
    // the next command would find members that may be down.
    if outcome == "joined", command.founding.isInvited { _ = LiveStatus.listen(directory: directory, isQuiet: true) }
    try report(outcome, after, node, in: directory)
    after?.access.warnIfUnchosen()
  }

  private typealias Started = (command: Launch, node: BackgroundNode, isNew: Bool, wasRunning: Bool)

  /// Sets the store up and starts its node, unless the node is running.
  private func launch(in directory: String, _ patience: inout WaitDeadline) throws -> Started {
    let attempt = try StartAttempt(StoreLocation.parse(["--store", directory]), directory: directory, &patience)
    // The attempt holds the lock until the node serves.
    defer { withExtendedLifetime(attempt) {} }
    do { return try launch(in: directory, attempt, &patience) } catch {
      attempt.takeBack()
      throw error
    }
  }

  private func launch(in directory: String, _ attempt: StartAttempt, _ patience: inout WaitDeadline) throws -> Started {
    let place = try StoreLocation.parse(["--store", directory])
    let hadDatabase = try location.hasDatabase()
    // An earlier start may have set the store up, and then failed.
    let isNew = !hadDatabase || FirstRun.created.isNoted(in: directory)
    let given = try OptionList(words: words, at: location, without: removal.names)
    let old = try SavedOptions(directory: directory).read()
    given.warnOfNeedlessWithout(given: old)
    let saved = try OptionChange(given, of: old, at: place)
    if let process = try runningNode(in: directory, hasDatabase: hadDatabase, &patience) {
      try saved.requireSame(as: process)
    } else {
      try saved.requireReadableFiles()
      try saved.requireAny()
    }

    // The node must not depend on the working directory, or keep its disk from being unmounted.
    if let file = System.environment("HYPERTOOLS_CONFIG") { setenv("HYPERTOOLS_CONFIG", Folder.absolute(file), 1) }
    guard chdir("/") == 0 else { throw ToolError.system("cannot change the working directory to /", errno) }
    let command = try Launch(saved.run, at: place, OutputOptions.parse([]), starts: true)
    let waitsForCluster = !hadDatabase && command.founding.cluster.isGiven
    attempt.isJoining = command.founding.isInvited
    if waitsForCluster {
      try command.founding.checkCreation(in: attempt.openStore(), forNodeWith: command.optionForStrangers())
    } else {
      try command.setUp(for: .start, in: attempt)
    }

    if let running = try runningNode(in: directory, hasDatabase: !waitsForCluster, &patience) {
      try saved.requireSame(as: running)
      // The node may have a given option for this run only.
      if !given.isEmpty { try saved.saving {} }
      let key = NodeRole(in: command.location)?.serverKey ?? ""
      return (command, BackgroundNode(running: running, directory: directory, serverKey: key), isNew, true)
    }
    if !hadDatabase, !waitsForCluster { FirstRun.created.note(in: directory) }
    // The command line has all options, since the store may be unable to save them.
    let all = saved.run.options.filter { !waitsForCluster || $0.canBeSaved }
    let arguments =
      try waitsForCluster ? ["registry-admin", "run", "--store", directory] + all.words : command.serverArguments(all)
    let awaitsDHT = saved.run.settings.listen.contains { $0.address == .dht }
    try attempt.willLaunch()
    let node = try saved.saving {
      try saved.run.explaining {
        try BackgroundNode(starting: arguments, directory: directory, awaitsDHT: awaitsDHT, &patience)
      }
    }
    return (command, node, isNew, false)
  }

  /// The process of the store's node. One that is just starting or ending is given time for that.
  private func runningNode(in directory: String, hasDatabase: Bool, _ patience: inout WaitDeadline) throws -> Int32? {
    while let process = NodeLock.holder(directory: directory) {
      if !hasDatabase || LiveStatus.ask(directory: directory).status != nil { return process }
      guard patience.wait() else {
        throw ToolError(
          .temporary, "cannot start the node: process \(process) has already locked the store, and does not answer",
          hint: "`registry-admin stop --store \(SafeText.word(directory))` ends that process")
      }
    }
    return nil
  }

  /// - Parameter onlyForPrograms: whether to name only the programs that this node lacks, which the user must install.
  private func waits(_ location: StoreLocation, _ directory: String, onlyForPrograms: Bool = false) -> [String] {
    let live = LiveStatus.ask(directory: directory)
    // A failure of the store is in the node's log.
    let report = try? NodeReport(
      RegistryNode(location.open(isReadOnly: true)), directory: directory, live: live, options)
    guard let report else { return [] }
    let programWaits = report.status.waits.filter { wait in
      wait.knownReason == .program || wait.knownReason == .missingProgram && wait.keys.first == report.keys.local
    }
    // The usual advice, add-writer, is not for an invited node.
    return (onlyForPrograms ? programWaits : report.status.waits).map { wait in
      guard wait.knownReason == .membership else {
        return "the node waits for " + report.nodes.beside(wait.aimed(from: report.keys.local).text)
      }
      let isCutOff = wait.text.firstRange(of: NodeWait.newClusterAdvice) != nil
      return "the node is waiting for a majority of the indexers to add it as a member"
        + (isCutOff ? "; " + NodeWait.newClusterAdvice : "")
    }
  }

  private func report(_ outcome: String, _ role: NodeRole?, _ node: BackgroundNode, in directory: String) throws {
    let output = Output.standard()
    let web = node.addresses.first { $0.hasPrefix("http:") || $0.hasPrefix("unix:") }
    let secure = node.addresses.first { $0.hasPrefix("https:") }
    let servers = node.addresses.filter { $0 != web && $0 != secure }
    guard !options.json else {
      return try output.line([
        "outcome": .string(outcome), "storage": .string(directory), "processID": .integer(Int64(node.process)),
        "servers": .array(servers.map { .string($0) }), "http": web.map { .string($0) } ?? .null,
        "https": secure.map { .string($0) } ?? .null, "log": node.logPath.map { .string($0) } ?? .null,
        "private": role?.access.json ?? .null,
      ])
    }
    var table = Table()
    switch (outcome, role) {
    case (_, nil): table.add(outcome, "for the cluster: \(node.clusterWait ?? "")")
    case ("created", let role?): table.add(outcome, "a new \(role.noun) in \(directory)")
    case (_, let role?): table.add(outcome, "as \(role.text) in \(directory)")
    }
    if let role { table.add("access", role.access.text) }
    for server in servers {
      table.add("address", server.firstIndex(of: "@").map { String(server[$0...].dropFirst()) } ?? "dht")
    }
    for server in servers { table.add("server", server) }
    if let web { table.add("http", web) }
    if let secure { table.add("https", secure) }
    if let path = node.logPath { table.add("log", path) }
    try table.write(to: output)
  }
}

import ArgumentParser
import Corestore
import Glibc
import NodeServer
import NodeToolKit
import RegistryNode
import ToolKit
import TransportToolKit

struct RunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a node in the foreground, and create its store on the first run.",
    discussion: "A new node creates a registry of models, unless you give it a schema file or it joins a cluster.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var founding: FoundingOptions

  @Flag(name: .customLong("saved"), help: "Also use the options that `start` or `options` has saved in the store.")
  var usesSavedOptions = false

  @Flag(name: .customLong("dry-run"), help: "Only check the options; change nothing, and run no node.")
  var isDryRun = false

  @Option(
    help: ArgumentHelp(
      "Run only this stage of the node, with the options that the stage had on its last run.", valueName: "stage"))
  var stage: NodeStage?

  @Option(
    name: .customLong("without"), parsing: .unconditionalSingleValue,
    help: ArgumentHelp("With --saved or --stage: leave this option out; repeatable.", valueName: "option"),
    transform: SavedOptions.name)
  var dropped: [String] = []

  @Argument(
    parsing: .allUnrecognized,
    help: ArgumentHelp(
      "Any option that `rpc-serve --help` lists. The usual ones:",
      discussion: usualOptions, valueName: "rpc-serve options"))
  var serverOptions: [String] = []

  static let usualOptions = """
    --listen <address>    Listen here: [HOST:]PORT, unix:PATH, or only dht.
    --http <address>      Serve the web UI and the HTTP API on HOST:PORT.
    --https <address>     The same, with --tls-certificate and --tls-key.
    --drives              Store replicas of model files, and serve them.
    --rights <file>       The permissions file for caller keys and tokens.
    --peer <key@address>  Stay connected to this node.
    --dht <nodes>         Find the other nodes in this DHT.
    --name <name>         The name of this node, which all nodes see.
    """

  func validate() throws {
    if usesSavedOptions, stage != nil { throw ValidationError("only one of --saved and --stage can be given") }
    if isDryRun, stage != nil { throw ValidationError("only one of --dry-run and --stage can be given") }
    if !dropped.isEmpty, !usesSavedOptions, stage == nil { throw ValidationError("--without needs --saved or --stage") }
  }

  func run() throws { try run(given: Array(ProcessArguments.rest.drop { $0 != "run" }.dropFirst())) }

  /// - Parameter words: those from which this command was parsed.
  func run(given words: [String]) throws {
    if let stage {
      let directory = try location.resolve().path
      try SavedOptions.refuseAsRoot(in: directory)
      return try StageRestart(stage: stage, directory: directory).run(
        given: Self.overrides(in: words), dropped: dropped)
    }
    let command = try usesSavedOptions ? Self.parsed(addingSavedOptions(to: words)) : self
    let arguments = try command.serverArguments() + Messages.arguments
    do { try command.check(arguments, starts: !isDryRun) } catch let code as ExitCode where usesSavedOptions {
      Messages.hint("the saved options are in \(NodeRecord(directory: try location.resolve().path).savedPath)")
      throw code
    }
    guard !isDryRun else { return }
    if command.founding.cluster.isGiven { Signals.outliveTerminal() }
    try command.setUp(for: .run)
    if NodeLock.holder(directory: try location.resolve().path) == nil {
      if !usesSavedOptions { warnOfUnusedOptions(given: words) }
      command.warnOfLosses()
    }
    try Self.become(arguments)
  }

  /// Replaces this process with a tool.
  static func become(_ arguments: [String]) throws {
    var words = arguments.map { strdup($0) } + [nil]
    defer { for word in words { free(word) } }
    execvp(System.sibling(arguments[0]) ?? arguments[0], &words)
    throw ToolError.system(
      "cannot start \(arguments[0])", errno,
      hint: "the executable must be in the same folder as registry-admin, or on the PATH")
  }

  /// The words of a command line with `--saved`, with the saved options in place of that flag.
  func addingSavedOptions(to words: [String]) throws -> [String] {
    let record = NodeRecord(directory: try location.resolve().path)
    try SavedOptions.refuseAsRoot(in: record.directory)
    guard let saved = try SavedOptions.read(record, hasDatabase: location.hasDatabase()) else {
      throw ToolError(
        .usage, "no options are saved in \(record.directory)",
        hints: ["save at least an address, for example with \(here: "registry-admin options --listen ADDRESS")"]
          + SavedOptions.hintsForCopy(record))
    }
    for name in dropped where !saved.has(name) {
      Messages.warning("--without has no effect on \(name), which is not among the saved options")
    }
    let all = try saved.filter { !dropped.contains($0.name) }.updated(with: Self.overrides(in: words))
    return ["--store", record.directory] + all.words
  }

  /// The options of a command line that take the place of recorded options.
  private static func overrides(in words: [String]) throws -> OptionList {
    // The value of --without may look like an option.
    let pairs = zip([""] + words, words).filter { $0 != "--without" && $1 != "--without" }
    return try OptionList(words: pairs.map(\.1))
      .filter { !["--store", "--saved", "--stage", "--without"].contains($0.name) }
  }

  private static func parsed(_ words: [String]) throws -> Self {
    // The parser's own error would show the usage of `run`.
    do { return try parse(words) } catch  where exitCode(for: error) == .validationFailure {
      throw ValidationError(message(for: error))
    }
  }

  /// The command for these options, if the server takes them, too.
  ///
  /// - Parameter starts: whether the node is about to start.
  static func checked(_ words: [String], starts: Bool = false) throws -> Self {
    let command = try parsed(words)
    try command.check(command.serverArguments() + Messages.arguments, starts: starts)
    return command
  }

  private static var server: String { System.sibling("rpc-serve") ?? "rpc-serve" }

  func serverArguments() throws -> [String] {
    let (path, sync) = try location.resolve()
    return ["rpc-serve", "--storage", path, "--sync", sync.rawValue] + (options.json ? ["--json"] : [])
      + founding.cluster.arguments + serverOptions
  }

  func setUp(for purpose: Setup.Purpose, in attempt: StartAttempt? = nil) throws {
    let setup = Setup(
      location: location, options: options, founding: founding, listen: listen,
      optionForStrangers: Self.optionForStrangers(among: serverOptions),
      purpose: purpose, attempt: attempt)
    try setup.perform()
  }

  /// - Parameter known: the names of options whose change the user is told of anyway.
  func warnOfLosses(except known: [String] = []) {
    // The server has checked these options.
    guard let path = try? location.resolve().path, let given = try? OptionList(words: serverOptions) else { return }
    // The node reports a store that cannot be read. Until then, assume the setting under which the most is lost.
    let privacy = (try? location.readDatabase(mayChange: false) { try RegistryNode($0).privacy() }) ?? .public
    for text in NodeRecord(directory: path).warnings(forRunWith: given, privacy, except: known) { warn(text) }
  }

  func warnOfUnusedOptions(given words: [String]) {
    // The server has checked these options.
    guard let path = try? location.resolve().path, let given = try? OptionList(words: words) else { return }
    NodeRecord(directory: path).warningOfUnusedOptions(forRunWith: given).map(warn)
  }

  private func warn(_ text: String) {
    guard options.json else { return Messages.warning(text) }
    Reporter(isVerbose: false, isJSON: true).notice(text, event: "last-run")
  }

  /// The values of the server's `--listen`.
  var listen: [ListenAddress] {
    // The server has checked these options.
    let given = (try? OptionList(words: serverOptions)) ?? OptionList()
    return given["--listen"].options.compactMap { $0.value.flatMap(ListenAddress.init(argument:)) }
  }

  /// The first of a node's options that is meant for callers without a permission.
  static func optionForStrangers(among words: [String]) -> String? {
    // The server has checked these options, and the settings.
    let given = try? OptionList(words: words).addingSettings(of: nil) { try Settings().value($0) }
    return given?.options.first(where: \.isForStrangers)?.description
  }

  /// The flags that tell `rpc-serve --check` what is going to happen to the store.
  ///
  /// - Parameter joins: whether the node gets its database from elsewhere, if the store has none.
  static func plan(joins: Bool, starts: Bool) -> [String] {
    [("--joins", joins), ("--before-start", starts)].filter(\.1).map(\.0)
  }

  /// Lets the server check its options, and report what is wrong with them.
  private func check(_ arguments: [String], starts: Bool) throws {
    // A mistyped --bootstrap must not found a registry, since the node could then join no other one.
    let joins = try founding.isInvited || founding.neverCreates && !location.hasDatabase()
    let plan = Self.plan(joins: joins, starts: starts)
    let words = ([arguments[0], "--check"] + arguments[1...] + plan).map { (word: String) in strdup(word) } + [nil]
    defer { for word in words { free(word) } }
    var (process, status) = (pid_t(), Int32())
    guard posix_spawnp(&process, Self.server, nil, nil, words, environ) == 0 else { return }
    while waitpid(process, &status, 0) < 0, errno == EINTR {}
    if status >> 8 != 0 { throw ExitCode(status >> 8) }
  }

  static func isOnPath(_ name: String) -> Bool {
    guard let path = getenv("PATH") else { return false }
    return String(cString: path).split(separator: ":").contains { access("\($0)/\(name)", X_OK) == 0 }
  }
}

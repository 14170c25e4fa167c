import ArgumentParser
import NodeToolKit
import RegistryNode
import ToolKit

struct RunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a node in the foreground, and create its store on the first run.",
    discussion: "A new node creates a registry of models, unless you give it a schema file or it joins a cluster.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var founding: FoundingOptions

  @Flag(name: .customLong("saved"), help: "Fail if the store has no saved options.")
  var needsSavedOptions = false

  @Flag(name: .customLong("dry-run"), help: "Only check the options; change nothing, and run no node.")
  var isDryRun = false

  @Flag(name: .customLong("prepare"), help: "Check the options and create the store, but run no node.")
  var onlyPrepares = false

  @Option(help: ArgumentHelp("Run only this stage of the node.", valueName: "stage"))
  var stage: NodeStage?

  @OptionGroup var removal: OptionRemoval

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
    let modes = [("--saved", needsSavedOptions), ("--dry-run", isDryRun), ("--prepare", onlyPrepares)].filter(\.1)
    if let (name, _) = modes.first, stage != nil {
      throw ValidationError("only one of \(name) and --stage can be given")
    }
  }

  func run() throws {
    var words = ProcessArguments.rest
    if let verb = words.firstIndex(of: "run") { words.remove(at: verb) }
    try run(given: words)
  }

  /// - Parameter words: those from which this command was parsed.
  func run(given words: [String]) throws {
    let given = try OptionList(words: words, at: location, without: [])
    let store = SavedOptions(directory: try location.resolve().path)
    let onlyChecks = isDryRun || given.has("--check")
    if stage != nil || needsSavedOptions, !onlyChecks { try store.refuseAsRoot() }
    if let stage {
      let command = stage.command.split(separator: " ").map(String.init)
      let own = given.filter { !$0.setting.takers.isEmpty && $0.name != "--store" }
      return try Launch.become(command + ["--store", store.directory] + own.words)
    }
    let saved = try store.read()
    if needsSavedOptions, saved == nil {
      throw ToolError(
        .usage, "no options are saved in \(store.directory)",
        hints: ["save at least an address, for example with \(here: "registry-admin options --listen ADDRESS")"]
          + store.hintsForCopy)
    }
    given.warnOfNeedlessWithout(given: saved)
    let run = try RunOptions(
      given, over: saved?.applying(to: location), stage: given.has("--calls-only") ? .calls : nil, at: location)
    if !onlyChecks { try run.refuseForeignOptions() }
    let launch = try Launch(run, at: location, options, starts: !onlyChecks)
    guard !onlyChecks else { return }
    if launch.founding.cluster.isGiven { Signals.outliveTerminal() }
    try launch.setUp(for: .run)
    if !onlyPrepares { try Launch.become(launch.serverArguments(given)) }
  }
}

extension NodeStage: ExpressibleByArgument {}

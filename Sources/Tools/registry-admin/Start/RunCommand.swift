import ArgumentParser
import Glibc
import NodeServer
import NodeToolKit
import RegistryNode
import ToolKit
import TransportToolKit

struct RunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a node in the foreground, and create its store on the first run.",
    discussion: "A new node creates a registry of models, unless it gets a schema file or joins a cluster.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var founding: FoundingOptions

  @Argument(
    parsing: .allUnrecognized,
    help: ArgumentHelp(
      "Any option that `rpc-serve --help` lists. The usual ones:",
      discussion: usualOptions, valueName: "rpc-serve options"))
  var serverOptions: [String] = []

  static let usualOptions = """
    --listen <address>    Listen here: [HOST:]PORT, unix:PATH, or only dht.
    --http <address>      Serve the web UI and the HTTP API on HOST:PORT.
    --drives              Store replicas of model files, and serve them.
    --rights <file>       The permissions file for caller keys and tokens.
    --peer <key@address>  Stay connected to this node.
    --dht <nodes>         Find the other nodes in this DHT.
    --name <name>         The name of this node, which all nodes see.
    """

  func run() throws {
    let arguments = try serverArguments() + Messages.arguments
    try check(arguments)
    if founding.cluster.isGiven { Signals.outliveTerminal() }
    try setUp(for: .run)
    if NodeLock.holder(directory: try location.resolve().path) == nil { warnOfLosses() }
    var words = arguments.map { strdup($0) } + [nil]
    defer { for word in words { free(word) } }
    execvp(Self.server, &words)
    throw ToolError.system(
      "cannot start rpc-serve", errno, hint: "it must be beside registry-admin or on the PATH")
  }

  /// The command for these options, if the server takes them, too.
  static func checked(_ words: [String]) throws -> Self {
    let command: Self
    // The parser's own error would show the usage of `run`.
    do { command = try parse(words) } catch  where exitCode(for: error) == .validationFailure {
      throw ValidationError(message(for: error))
    }
    try command.check(command.serverArguments() + Messages.arguments)
    return command
  }

  private static var server: String { System.sibling("rpc-serve") ?? "rpc-serve" }

  func serverArguments() throws -> [String] {
    let (path, sync) = try location.resolve()
    return ["rpc-serve", "--storage", path, "--sync", sync.rawValue] + (options.json ? ["--json"] : [])
      + founding.cluster.arguments + serverOptions
  }

  func setUp(for purpose: Setup.Purpose) throws {
    try Setup(location: location, options: options, founding: founding, listen: listen, purpose: purpose).perform()
  }

  /// - Parameter known: the names of options whose change the user is told of anyway.
  func warnOfLosses(except known: [String] = []) {
    guard let path = try? location.resolve().path, let given = try? OptionList(words: serverOptions) else { return }
    for text in LastRun(directory: path).losses(in: given, except: known) {
      guard options.json else {
        Messages.warning(text)
        continue
      }
      Reporter(isVerbose: false, isJSON: true).notice(text, event: "last-run")
    }
  }

  /// The values of the server's `--listen`.
  var listen: [ListenAddress] {
    let words = serverOptions.flatMap { $0.hasPrefix("--listen=") ? ["--listen", String($0.dropFirst(9))] : [$0] }
    return zip(words, words.dropFirst()).compactMap { $0 == "--listen" ? ListenAddress(argument: $1) : nil }
  }

  /// Lets the server check its options, and report what is wrong with them.
  private func check(_ arguments: [String]) throws {
    // A mistyped --bootstrap must not found a registry, since the node could then join no other one.
    let plan =
      (founding.join ?? founding.joinFile) != nil ? ["--joins"] : founding.isPrivate ? ["--founds-private"] : []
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

import ArgumentParser
import Glibc
import NodeToolKit
import ToolKit
import TransportToolKit

struct RunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Start a node, and create its store on the first run.",
    discussion: "A new node creates a registry of models, unless it gets a schema file or joins a cluster.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var founding: FoundingOptions

  @Argument(
    parsing: .allUnrecognized,
    help: ArgumentHelp(
      "Any option that `rpc-serve --help` lists. The usual ones:",
      discussion: """
        --listen <address>    Listen here: HOST:PORT, unix:PATH, or only dht.
        --http <address>      Serve the web UI and the HTTP API on HOST:PORT.
        --drives              Store replicas of model files, and serve them.
        --rights <file>       The permissions file for caller keys and tokens.
        --peer <key@address>  Stay connected to this node.
        --dht <nodes>         Find the other nodes in this DHT.
        --name <name>         The name of this node, which all nodes see.
        """, valueName: "rpc-serve options"))
  var serverOptions: [String] = []

  func run() throws {
    let (path, sync) = try location.resolve()
    let program = System.sibling("rpc-serve")
    let arguments =
      ["rpc-serve", "--storage", path, "--sync", sync.rawValue] + (options.json ? ["--json"] : [])
      + Messages.arguments + founding.cluster.arguments + serverOptions
    // A mistyped --bootstrap must not found a registry, since the node could then join no other one.
    let plan =
      (founding.join ?? founding.joinFile) != nil ? ["--joins"] : founding.isPrivate ? ["--founds-private"] : []
    try Self.check(program ?? "rpc-serve", arguments + plan)
    if founding.cluster.isGiven { Signals.outliveTerminal() }
    try Setup(location: location, options: options, founding: founding, listen: listen).perform()
    var words = arguments.map { strdup($0) } + [nil]
    defer { for word in words { free(word) } }
    execvp(program ?? "rpc-serve", &words)
    throw ToolError.system(
      "cannot start rpc-serve", errno, hint: "it must be beside registry-admin or on the PATH")
  }

  /// The values of the server's `--listen`.
  private var listen: [ListenAddress] {
    let words = serverOptions.flatMap { $0.hasPrefix("--listen=") ? ["--listen", String($0.dropFirst(9))] : [$0] }
    return zip(words, words.dropFirst()).compactMap { $0 == "--listen" ? ListenAddress(argument: $1) : nil }
  }

  /// Lets the server check its options, and report what is wrong with them.
  private static func check(_ program: String, _ arguments: [String]) throws {
    let words = ([arguments[0], "--check"] + arguments[1...]).map { (word: String) in strdup(word) } + [nil]
    defer { for word in words { free(word) } }
    var (process, status) = (pid_t(), Int32())
    guard posix_spawnp(&process, program, nil, nil, words, environ) == 0 else { return }
    while waitpid(process, &status, 0) < 0, errno == EINTR {}
    if status >> 8 != 0 { throw ExitCode(status >> 8) }
  }

  static func isOnPath(_ name: String) -> Bool {
    guard let path = getenv("PATH") else { return false }
    return String(cString: path).split(separator: ":").contains { access("\($0)/\(name)", X_OK) == 0 }
  }
}

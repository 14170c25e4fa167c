import ArgumentParser
import Glibc
import ToolKit

struct RunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Do what init does, and then run rpc-serve.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var founding: FoundingOptions

  @Argument(
    parsing: .allUnrecognized,
    help: ArgumentHelp(
      "Options that are passed on to rpc-serve; `rpc-serve --help` lists all.",
      discussion: """
        --listen <address>    Listen here: HOST:PORT, unix:PATH, or only dht.
        --peer <key@address>  Stay connected to this node of the registry.
        --dht <nodes>         Find the other nodes in this DHT.
        --name <name>         The name of this node, which all nodes see.
        --http <address>      Also answer HTTP requests on HOST:PORT.
        --allow-write <key>   Let callers with this key write.
        """, valueName: "rpc-serve options"))
  var serverOptions: [String] = []

  func run() throws {
    let (path, sync) = try location.resolve()
    let program = System.sibling("rpc-serve")
    let arguments =
      ["rpc-serve", "--storage", path, "--sync", sync.rawValue] + (options.json ? ["--json"] : [])
      + Messages.arguments + serverOptions
    // A mistyped --bootstrap must not found a registry, since the node could then join no other one.
    try Self.check(program ?? "rpc-serve", arguments + ((founding.join ?? founding.joinFile) == nil ? [] : ["--joins"]))
    try Setup(location: location, options: options, founding: founding).perform()
    var words = arguments.map { strdup($0) } + [nil]
    defer { for word in words { free(word) } }
    execvp(program ?? "rpc-serve", &words)
    throw ToolError.system(
      "cannot start rpc-serve", errno, hint: "it must be beside registry-admin or on the PATH")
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

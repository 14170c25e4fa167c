import ArgumentParser
import Corestore
import RegistryNode
import ServerToolKit
import ToolKit
import Transport
import TransportToolKit

/// `rpc-serve(1)`: makes a node reachable over the network.
@main
struct RPCServe: ToolCommand {
  enum AllOptions: NodeArgumentChoice {
    static func includes(_ setting: NodeSetting) -> Bool { true }
  }

  static let configuration = CommandConfiguration(
    commandName: "rpc-serve",
    abstract: "Run the node of an existing store, or serve shell commands as methods.",
    discussion: "`registry-admin run` takes these options, too, and first creates the store if it is missing.",
    version: Version.current)

  @OptionGroup var location: StoreLocation
  @OptionGroup var node: NodeArguments<AllOptions>

  @Option(
    name: .customLong("key-file"),
    help: ArgumentHelp(
      "Run without a store, using the secret server key in this file, and serve only shell commands.", valueName: "file"
    ))
  var keyFile: String?

  @Flag(name: .customLong("json"), help: "Write messages as JSON, one object per line.")
  var json = false

  @Flag(
    name: .customLong("calls-only"), help: "Run only the calls stage of a node, which answers calls and HTTP requests.")
  var callsOnly = false

  @Flag(name: .customLong("check"), help: "Only check the options, without changing the store or opening a socket.")
  var checksOnly = false

  @OptionGroup var readiness: ReadinessOptions

  func validate() throws {
    guard keyFile != nil else { return }
    let given = OptionList.ofProcess
    if let option = given.options.first(where: \.setting.needsStore)?.name ?? (location.isNamed ? "--store" : nil) {
      throw ValidationError(
        "\(option) needs a store, so it cannot be combined with --key-file, which runs the server without a store")
    }
    if !given.options.contains(where: \.isCommand) { throw ValidationError("--key-file needs --exec or --exec-lines") }
  }

  func run() throws {
    SQLiteLibrary.countNoMemory()
    let run = try RunOptions(.ofProcess, stage: callsOnly ? .calls : nil, at: keyFile == nil ? location : nil)
    if !checksOnly { try run.refuseForeignOptions() }
    let checked = try run.explaining { try CheckedRun(run) }
    let server = Server(run: run, checked: checked, keyFile: keyFile)
    try server.requireNamedCallers()
    guard !checksOnly else { return }
    try server.serve(Reporter(isVerbose: run.settings.isVerbose, isJSON: json), ready: readiness.announce)
  }
}

import ArgumentParser
import NodeToolKit
import RegistryNode
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

/// `hc-log replicate --live --base`: the stage of a node that talks to peers.
struct PeerStage: ParsableArguments {
  @Flag(name: .customLong("base"), help: "With --live: be the stage of the store's node that talks to its peers.")
  var isChosen = false

  @Option(
    name: .customLong("name"),
    help: ArgumentHelp("With --base: the node's name, which all nodes see (default: the host's).", valueName: "name"))
  var name: NodeName?

  @Option(
    name: .customLong("share"),
    help: ArgumentHelp("With --base: also give this log to peers; repeatable; all shares every log.", valueName: "log"))
  var shared: [LogReference] = []

  @Flag(name: .customLong("drives"), help: "With --base: also keep the files of models, and give them to peers.")
  var sharesDrives = false

  @Option(
    name: .customLong("keep"),
    help: ArgumentHelp("With --drives: keep no more of the files of models than this, such as 200G.", valueName: "size")
  )
  var keptSize: SizeArgument?

  @Option(
    name: .customLong("max-connections"),
    help: ArgumentHelp("With --base: how many connections to keep (default: 1024).", valueName: "n"))
  var maximumConnections: Int?

  @Flag(name: .shortAndLong, help: "With --base: report every connection that opens or closes.")
  var verbose = false

  @OptionGroup var member: MemberOptions

  func validate() throws {
    if !isChosen, member.rightsFile != nil || !member.advertised.isEmpty {
      throw ValidationError("--rights and --advertise need --base")
    }
    if !isChosen, name != nil || !shared.isEmpty || sharesDrives || maximumConnections != nil || verbose {
      throw ValidationError("--name, --share, --drives, --max-connections and --verbose need --base")
    }
    if keptSize != nil, !sharesDrives { throw ValidationError("--keep needs --drives") }
    if !(1...100_000 ~= maximumConnections ?? 1) {
      throw ValidationError("--max-connections takes a number from 1 to 100000")
    }
  }

  func run(_ command: ReplicateCommand) throws {
    let nodes = try command.dht.serverNodes()
    try Daemon.check(command.listen, peers: command.connect, nodes: nodes)
    for item in command.listen { try item.address.checkPlace() }
    var daemon = try Daemon(Reporter(isVerbose: verbose, isJSON: command.options.json))
    daemon.addresses = command.listen.isEmpty ? nil : command.listen.map(\.address).filter { $0 != .dht }
    (daemon.peers, daemon.advertised) = (command.connect.map(\.peer), member.advertised)
    if let maximumConnections { daemon.maximumConnectionCount = maximumConnections }
    if let time = command.timeout { daemon.drainMilliseconds = time.milliseconds }
    // Each caller has a second connection, to the stage for calls.
    try Descriptors.prepare(connections: 2 * daemon.maximumConnectionCount, withStore: true)
    let store = try command.location.openNode()
    var settings = NodeDriver.Settings.forTool
    settings.sharedLogs = try SharedLogs(shared, in: store)
    (settings.sharesDrives, settings.copies.limit) = (sharesDrives, keptSize.map { UInt64($0.bytes) })
    if let name { settings.name = name }
    let host = try NodeHost(
      store, directory: command.location.resolve().path, stage: .peers, rights: Rights(file: member.rightsFile),
      settings: settings, reporter: daemon.reporter)
    daemon.nodes = try nodes.isChosen ? nodes : command.dht.or(host.joined?.dht).serverNodes()
    daemon.dhtPort = command.udp.port
    try daemon.run(StageService(host), keyPair: host.keyPair) { command.readiness.announce() }
  }
}

import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import HTTP
import ModelHub
import ModelToolKit
import RegistryCalls
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

/// `rpc-serve(1)`: makes a node reachable over the network.
@main
struct RPCServe: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "rpc-serve",
    abstract: "Serve a registry, or commands, over encrypted connections.",
    version: Version.current)

  @OptionGroup var location: StoreLocation

  @Option(
    name: .customLong("listen"),
    help: ArgumentHelp(
      "Listen here: HOST:PORT, unix:PATH, or only dht; repeatable (default: \(ListenAddress.standard)).",
      valueName: "address"))
  var listen: [ListenAddress] = []

  @Option(
    name: .customLong("allow-write"),
    help: ArgumentHelp(
      "Let callers with this key write, and no others except administrators; repeatable.", valueName: "key"))
  var writers: [KeyArgument] = []

  @Option(
    name: .customLong("admin"),
    help: ArgumentHelp("Let callers with this key write, and add and remove writers; repeatable.", valueName: "key"))
  var administrators: [KeyArgument] = []

  @Flag(name: .customLong("open-write"), help: "Let every caller write.")
  var openWrite = false

  @OptionGroup var member: MemberOptions

  @Option(
    name: .customLong("write-log"),
    help: ArgumentHelp("Add a line of JSON to this file for each call that writes.", valueName: "file"),
    completion: .file())
  var writeLog: String?

  @Option(
    name: .customLong("share"),
    help: ArgumentHelp(
      "Also give this log to peers that know its key; repeatable; all shares every log.",
      valueName: "log"))
  var shared: [LogReference] = []

  @Flag(
    name: .customLong("drives"),
    help: "Also keep copies of the files of the registry's models, and give them to peers.")
  var sharesDrives = false

  @Option(
    name: .customLong("keep"),
    help: ArgumentHelp("With --drives: keep no more of the files of models than this, such as 200G.", valueName: "size")
  )
  var keptSize: SizeArgument?

  @Option(
    name: .customLong("exec"),
    help: ArgumentHelp("Answer a method by running a command for each call; repeatable.", valueName: "method=command"))
  var commands: [MethodCommand] = []

  @Option(
    name: .customLong("exec-lines"),
    help: ArgumentHelp(
      "Answer all calls of a method with one long-running command; repeatable.", valueName: "method=command"))
  var lineCommands: [MethodCommand] = []

  @Option(
    name: .customLong("jobs"), help: ArgumentHelp("How many commands of one --exec may run at a time.", valueName: "n"))
  var jobs = 8

  @Option(
    name: .customLong("key-file"),
    help: ArgumentHelp("Serve only commands, without a store, with the secret key in this file.", valueName: "file"))
  var keyFile: String?

  @Option(
    name: .customLong("peer"),
    help: ArgumentHelp(
      "Stay connected to this node of the registry; repeatable.", valueName: "key@address"),
    transform: ServerArgument.parse)
  var peers: [ServerArgument] = []

  @OptionGroup var dht: DHTOptions
  @OptionGroup var udp: DHTPortOptions

  @OptionGroup var http: HTTPOptions

  @Option(
    name: .customLong("name"),
    help: ArgumentHelp("The name of this node, which all nodes see (default: the host's name).", valueName: "name"))
  var name: NodeName?

  @OptionGroup var voting: VotingOptions

  @Option(
    name: .customLong("max-connections"),
    help: ArgumentHelp("How many connections to keep; further ones are closed at once.", valueName: "n"))
  var maximumConnections = 1024

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp(
      "How long a command may work on a call, and how long open calls may take at the end.", valueName: "time"))
  // Not read from the settings: a timeout that users set for their own calls would end the server's commands.
  var timeout = DurationArgument(milliseconds: 30_000)

  @Flag(name: .shortAndLong, help: "Report every connection that opens or closes.")
  var verbose = false

  @Flag(name: .customLong("json"), help: "Write messages as JSON, one object per line.")
  var json = false

  @Flag(name: .customLong("calls-only"), help: "Be the stage of the store's node that answers calls, and no more.")
  var callsOnly = false

  @Flag(name: .customLong("check"), help: "Only check the options, without opening the store or a socket.")
  var checksOnly = false

  @OptionGroup var readiness: ReadinessOptions

  func validate() throws {
    if !(1...100_000 ~= maximumConnections) {
      throw ValidationError("--max-connections takes a number from 1 to 100000")
    }
    if !(1...1000 ~= jobs) { throw ValidationError("--jobs takes a number from 1 to 1000") }
    if openWrite, !writers.isEmpty { throw ValidationError("only one of --open-write and --allow-write can be given") }
    var methods: Set<ExactText> = []
    for method in (commands + lineCommands).map(\.method) where !methods.insert(ExactText(method)).inserted {
      throw ValidationError("two commands answer \(method)")
    }
    if keptSize != nil, !sharesDrives { throw ValidationError("--keep needs --drives") }
    if callsOnly { try validateStage() }
    if keyFile != nil {
      if http.listen != nil { throw ValidationError("only one of --http and --key-file can be given") }
      if !peers.isEmpty { throw ValidationError("only one of --peer and --key-file can be given") }
      if sharesDrives { throw ValidationError("only one of --drives and --key-file can be given") }
      if !shared.isEmpty { throw ValidationError("only one of --share and --key-file can be given") }
      if name != nil { throw ValidationError("only one of --name and --key-file can be given") }
      if !member.advertised.isEmpty { throw ValidationError("only one of --advertise and --key-file can be given") }
      if location.isNamed { throw ValidationError("only one of --store and --key-file can be given") }
      if methods.isEmpty { throw ValidationError("--key-file needs --exec or --exec-lines") }
    } else if let method = methods.sorted().map(\.text).first(where: {
      RegistryMethod.named($0) != nil || NodeMethod(rawValue: $0)?.isAnsweredWithPeers == true
    }) {
      throw ValidationError("the registry itself answers \(method): choose another name for the method of the command")
    }
  }

  private func validateStage() throws {
    if keyFile != nil { throw ValidationError("only one of --calls-only and --key-file can be given") }
    let foreign: [(isGiven: Bool, option: String, stage: NodeStage)] = [
      (!peers.isEmpty, "--peer", .peers), (dht.isOnCommandLine, "--dht", .peers), (name != nil, "--name", .peers),
      (!shared.isEmpty, "--share", .peers), (listen.contains { $0.address == .dht }, "--listen dht", .peers),
      (!member.advertised.isEmpty, "--advertise", .peers), (keptSize != nil, "--keep", .peers),
      (voting.changed != nil, voting.changed ?? "", .order), (udp.port != nil, "--dht-port", .peers),
    ]
    guard let (_, option, stage) = foreign.first(where: \.isGiven) else { return }
    throw ValidationError("\(option) belongs to another stage than --calls-only: give it to `\(stage.command)`")
  }

  func run() throws {
    let nodes = try callsOnly ? .none : dht.serverNodes()
    let fixedRights = try rights(nodes)
    try Daemon.check(listen, peers: peers, nodes: nodes)
    try http.check(hasRights: member.rightsFile != nil)
    if checksOnly { return }
    SQLiteLibrary.countNoMemory()
    for address in addresses { try address.checkPlace() }
    let rights = try Rights(fixedRights, file: member.rightsFile, tokenFile: http.tokenFile)
    let web = try http.setup(rights, hasRights: member.rightsFile != nil)
    // Only files need large blocks, and threads that share their memory wait for each other.
    if web != nil, sharesDrives { Heap.sharesBetweenThreads() }
    // A transfer has a second descriptor of its socket, and a file.
    let connectionCount = maximumConnections + (web == nil ? 0 : 3 * HTTPServerSettings().connectionCount)
    try Descriptors.prepare(connections: connectionCount, withStore: keyFile == nil)
    let reporter = Reporter(isVerbose: verbose, isJSON: json)
    var daemon = try Daemon(reporter)
    let path = keyFile == nil ? try location.resolve().path : nil
    let registry = try path.map { path in
      let store = try location.openNode()
      var settings = driverSettings
      settings.sharedLogs = try SharedLogs(shared, in: store)
      return try NodeHost(
        store, directory: path, stage: callsOnly ? .calls : nil, rights: rights, settings: settings, reporter: reporter)
    }
    let time = timeout.milliseconds
    let keyPair = try registry?.keyPair ?? KeyFile.load(keyFile ?? "")
    let service = NodeService(
      registry: registry, handlers: try handlers(reporter), rights: rights,
      log: try writeLog.map { try WriteLog($0, rights, reporter) }, commandTimeout: .milliseconds(time))
    daemon.addresses = usesStandardAddress ? nil : addresses
    (daemon.peers, daemon.advertised) = (peers.map(\.peer), member.advertised)
    daemon.nodes = try nodes.isChosen || callsOnly ? nodes : dht.or(registry?.joined?.dht).serverNodes()
    daemon.dhtPort = udp.port
    (daemon.maximumConnectionCount, daemon.drainMilliseconds) = (maximumConnections, time)
    if let web, let path {
      let link = NodeLink.Options(dht: dht, timeoutMilliseconds: TimeScale.scaled(UInt64(60_000)))
      let hub = Hub(.init(directory: path, link: link, uploadByteCount: http.uploadByteCount), access: web.access)
      daemon.sideServer = { loop, logger in
        let server = try service.listen(web, hub: hub, reporter, on: loop, logger: logger)
        return Daemon.SideServer(address: HTTPAddress.text(server.address)) {
          server.end { !hub.stillAdmits($0) }
        } drain: {
          await server.drain(timeoutMilliseconds: $0)
        }
      }
    }
    defer { service.stop() }
    try daemon.run(service, keyPair: keyPair) { readiness.announce() }
  }

  private var driverSettings: NodeDriver.Settings {
    var settings = voting.driverSettings
    (settings.sharesDrives, settings.copies.limit) = (sharesDrives, keptSize.map { UInt64($0.bytes) })
    if let name { settings.name = name }
    return settings
  }

  /// A stage leaves that address to the stage for peers.
  private var usesStandardAddress: Bool { listen.isEmpty && !callsOnly }

  private var addresses: [TransportAddress] {
    usesStandardAddress ? [ListenAddress.standard.address] : listen.map(\.address).filter { $0 != .dht }
  }

  /// The rights of callers. By default, callers on this machine may write. If other machines can reach the server,
  /// the operator must choose explicitly, so that write access is never open by oversight.
  private func rights(_ nodes: DHTNodes) throws -> RegistryRights {
    let isDecided = openWrite || !writers.isEmpty || !administrators.isEmpty || member.rightsFile != nil
    let place =
      addresses.first { !$0.isLocal }.map { "\($0)" }
      ?? (nodes.isLocal ? nil : "this server through the DHT")
    if !isDecided, let place {
      throw ToolError(
        .usage, "other machines can reach \(place), but no option says which callers may write",
        hints: [
          "--allow-write KEY and --admin KEY let one caller write; `rpc-call --make-identity FILE` makes such a key",
          "--rights FILE names many, and can change while the node runs", "--open-write lets every caller write",
        ])
    }
    return RegistryRights(
      unnamedWriters: openWrite ? .all : isDecided ? .none : .onThisMachine, writers: Set(writers.map(\.key)),
      administrators: Set(administrators.map(\.key)))
  }

  private func handlers(_ reporter: Reporter) throws -> [ExactText: any CommandHandler] {
    var handlers: [ExactText: any CommandHandler] = [:]
    for item in commands { handlers[item.method] = CommandPool(command: item.command, maximumRunningCount: jobs) }
    for item in lineCommands {
      handlers[item.method] = try LineProcess(method: item.method, command: item.command, reporter: reporter)
    }
    return handlers
  }
}

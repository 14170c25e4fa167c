import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import Glibc
import HTTP
import Hypercore
import ModelHub
import NodeHTTP
import RegistryCalls
import RegistryNode
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

/// `rpc-serve(1)`: makes a node reachable over the network.
@main
struct RPCServe: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "rpc-serve",
    abstract: "Run the node of an existing store, or serve shell commands as methods.",
    discussion: "`registry-admin run` takes these options, too, and first creates the store if it is missing.",
    version: Version.current)

  @OptionGroup var location: StoreLocation

  @Option(
    name: .customLong("listen"),
    help: ArgumentHelp(
      "The address to listen on: [HOST:]PORT, unix:PATH, or the word dht to be reachable only "
        + "through the DHT; repeatable (default: \(ListenAddress.standard)).",
      valueName: "address"))
  var listen: [ListenAddress] = []

  @OptionGroup var node: NodeOptions

  @Option(
    name: .customLong("write-log"),
    help: ArgumentHelp("Keep an audit log in this file: a line of JSON for each call that writes.", valueName: "file"),
    completion: .file())
  var writeLog: String?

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
    help: ArgumentHelp(
      "Run without a store, using the secret server key in this file, and serve only shell commands.", valueName: "file"
    ))
  var keyFile: String?

  @Option(
    name: .customLong("peer"),
    help: ArgumentHelp(
      "Stay connected to this node, given by server key and address; repeatable.", valueName: "key@address"),
    transform: ServerArgument.parse)
  var peers: [ServerArgument] = []

  @OptionGroup var dht: DHTOptions
  @OptionGroup var udp: DHTPortOptions

  @OptionGroup var http: HTTPOptions
  @OptionGroup var fetching: FetchingOptions

  @OptionGroup var voting: VotingOptions

  @Option(
    name: .customLong("trash"),
    help: ArgumentHelp("How long models deleted by callers stay in the trash (default: 7d).", valueName: "time"),
    transform: DurationArgument.ageOrZero)
  var trashTime: DurationArgument?

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp(
      "How long to wait for a shell command to answer, and, at shutdown, for calls in progress to finish.",
      valueName: "time"))
  // Not read from the settings: a timeout that users set for their own calls would end the server's commands.
  var timeout = DurationArgument(milliseconds: 30_000)

  @Flag(name: .customLong("json"), help: "Write messages as JSON, one object per line.")
  var json = false

  @Flag(
    name: .customLong("calls-only"), help: "Run only the calls stage of a node, which answers calls and HTTP requests.")
  var callsOnly = false

  @Flag(name: .customLong("check"), help: "Only check the options, without changing the store or opening a socket.")
  var checksOnly = false

  @Flag(
    name: .customLong("joins"),
    help: ArgumentHelp(
      "With --check: assume that the node will join with an invitation, which may name a DHT.", visibility: .hidden)
  )
  var joins = false

  @Flag(
    name: .customLong("before-start"),
    help: ArgumentHelp(
      "With --check: if the store has no database yet, also test that the node can listen on its addresses.",
      visibility: .hidden))
  var precedesStart = false

  @OptionGroup var readiness: ReadinessOptions

  func validate() throws {
    if !(1...1000 ~= jobs) { throw ValidationError("--jobs must be a number from 1 to 1000") }
    var methods: Set<ExactText> = []
    for method in (commands + lineCommands).map(\.method) where !methods.insert(ExactText(method)).inserted {
      throw ValidationError("two commands are given for the method \(method)")
    }
    if callsOnly, keyFile == nil, let option = given.first(where: { !NodeStage.calls.takes($0) }),
      let stage = NodeStage.allCases.first(where: { $0.takes(option) })
    {
      let text = option == "--listen" ? "--listen dht" : option
      throw ValidationError(
        "\(text) cannot be used with --calls-only, because it belongs to "
          + "another stage: pass it to \(here: stage.command)")
    }
    if keyFile != nil {
      let ofStore = [
        "--calls-only", "--http", "--https", "--peer", "--drives", "--share", "--name", "--advertise", "--store",
        "--backup",
        "--keep-history", "--cluster",
      ]
      if let option = ofStore.first(where: given.contains) {
        throw ValidationError(
          "\(option) needs a store, so it cannot be combined with --key-file, which runs the server without a store")
      }
      if methods.isEmpty { throw ValidationError("--key-file needs --exec or --exec-lines") }
    } else if let method = methods.sorted().map(\.text).first(where: {
      RegistryMethod.named($0) != nil || NodeMethod(rawValue: $0)?.isAnsweredWithPeers == true
    }) {
      throw ValidationError(
        "\(method) is a built-in method of the registry: choose another method name for the command")
    }
  }

  /// The options on the command line that not every form of the server takes. Each can listen, but only one in a DHT.
  private var given: [String] {
    node.given + [voting.changed].compactMap(\.self)
      + [
        ("--calls-only", callsOnly), ("--http", http.listen != nil), ("--https", http.secure.listen != nil),
        ("--peer", !peers.isEmpty),
        ("--store", location.isNamed), ("--dht", dht.isOnCommandLine), ("--dht-port", udp.port != nil),
        ("--listen", listen.contains { $0.address == .dht }),
      ].filter(\.1).map(\.0)
  }

  func run() throws {
    SQLiteLibrary.countNoMemory()
    let nodes = try callsOnly ? .none : dht.serverNodes()
    let servesOwner = keyFile != nil && !node.namesWriters
    if servesOwner { try requireOnlyUnixSockets(nodes) }
    if !joins { try Daemon.check(listen, peers: peers, nodes: nodes, at: keyFile == nil ? location : nil) }
    try http.check()
    let upstream = try fetching.settings(hasHub: http.isServed && node.sharesDrives)
    let clusterAddresses = callsOnly ? nil : try node.cluster.read()?.listenAddresses(listen)
    let reporter = Reporter(isVerbose: node.verbose, isJSON: json)
    if checksOnly { return precedesStart ? try tryFirstStart(clusterAddresses) : () }
    for address in addresses { try address.checkPlace() }
    var configuration = try node.configuration(stage: callsOnly ? .calls : nil, tokenFile: http.tokenFile)
    voting.apply(to: &configuration.driver)
    if let trashTime { configuration.driver.trashMilliseconds = UInt64(trashTime.milliseconds) }
    configuration.addresses = clusterAddresses ?? (usesStandardAddress ? nil : addresses)
    (configuration.peers, configuration.drainMilliseconds) = (peers.map(\.peer), timeout.milliseconds)
    if servesOwner { configuration.rights = Rights(RegistryRights(unnamedWriters: .all)) }
    let rights = configuration.rights
    let web = try http.setup(rights)
    // Only files need large blocks, and threads that share their memory wait for each other.
    if web != nil, node.sharesDrives { Heap.sharesBetweenThreads() }
    // A transfer has a second descriptor of its socket.
    let (others, wanted) = (configuration.maximumConnectionCount, web == nil ? 0 : http.connectionCount ?? 4_096)
    var limits = HTTPServerSettings()
    let spare = web == nil ? 0 : limits.surplusCount
    let room = try Descriptors.prepare(
      connections: others + 2 * wanted + spare + fetching.descriptorCount, withStore: keyFile == nil)
    // Under a low limit, peers and the store keep three eighths.
    let connectionCount = min(wanted, max(1, (room - others - spare) / 2, room / 4))
    limits.connectionCount = connectionCount
    limits.surplusCount = min(spare, max(8, room - others - 2 * connectionCount, room / 8))
    if let asked = http.connectionCount, connectionCount < asked {
      Messages.warning(
        "--http-connections is reduced to \(connectionCount), because of the "
          + "limit on open files; `ulimit -n` raises that limit")
    }
    var daemon = try Daemon(reporter)
    let path = keyFile == nil ? try location.resolve().path : nil
    let host = try path.map { path in
      let store = try location.openNode()
      configuration.driver.sharedLogs = try node.sharedLogs(in: store)
      return try NodeHost(store, directory: path, configuration, reporter)
    }
    if try host?.node.privacy().isPrivate == true {
      for option in try optionsForStrangers() {
        reporter.warning("\(option) lets no stranger in, because the database is private", event: "private")
      }
    }
    let keyPair = try host?.keyPair ?? KeyFile.load(keyFile ?? "")
    let book = CallRecorder(
      host, try writeLog.map { try WriteLog($0, store: path, rights, reporter) }, counts: web != nil)
    defer { book.log?.tend() }
    let service = CommandService(
      try handlers(reporter), rights: rights, book: book, timeout: .milliseconds(timeout.milliseconds))
    defer { service.stop() }
    daemon.dht = (try nodes.isChosen || callsOnly ? nodes : dht.or(host?.joined?.dht).serverNodes(), udp.port)
    try Daemon.check(listen, peers: peers, nodes: daemon.dht.nodes)
    if let web, let path, let host {
      let hub = Hub(directory: path, uploadByteCount: http.uploadByteCount, upstream: upstream, access: web.access)
      daemon.sideServer = { loop in
        try HTTPListener(host, extra: service) { book.counts ?? [:] }
          .listen(
            at: web.endpoints, access: web.access, hub: hub, settings: limits, reporter, on: loop,
            widen: web.permissions.apply)
      }
    }
    try daemon.run(host, extra: service, keyPair: keyPair, configuration) {
      if let path, writeLog == nil { WriteLog.decline(in: path) }
      if let path, !callsOnly { NodeLog(directory: path).rotateInBackground() }
      readiness.announce()
    }
  }

  /// Fails as the node would, if the store has no database yet.
  private func tryFirstStart(_ clusterAddresses: [TransportAddress]?) throws {
    let directory = try location.resolve().path
    guard NodeLock.holder(directory: directory) == nil, try !location.hasDatabase() else { return }
    let trial = FirstStartTrial(directory: directory)
    // A node that joins creates no database, so only its addresses matter here: the members are about to learn those.
    if !joins {
      // This reads the files of permissions and tokens.
      _ = try node.configuration(stage: nil, tokenFile: http.tokenFile)
      try writeLog.map(trial.append)
    }
    if let port = udp.port, try dht.serverNodes().isChosen { try trial.bind(udpPort: port) }
    // A node without --listen takes another port if the default port is in use.
    let own = clusterAddresses ?? (usesStandardAddress ? [] : addresses)
    try trial.listen(at: own + http.addresses)
  }

  /// A stage leaves that address to the stage for peers.
  private var usesStandardAddress: Bool { listen.isEmpty && !callsOnly }

  private var addresses: [TransportAddress] {
    usesStandardAddress ? [ListenAddress.standard.address] : listen.map(\.address).filter { $0 != .dht }
  }

  /// A server of commands that names no writers serves whoever can connect. Only the file of a Unix socket, which has the
  /// mode 600, limits that to the server's own user.
  private func requireOnlyUnixSockets(_ nodes: DHTNodes) throws {
    let shared = addresses.first { if case .unix = $0 { false } else { true } }
    guard let place = shared.map({ "\($0)" }) ?? (nodes.isChosen ? "this server through the DHT" : nil) else { return }
    throw ToolError(
      .usage, "other users can reach \(place), but no option says which callers may run the commands",
      hints: [
        "--allow-write KEY admits the caller with that key; `rpc-call --make-identity FILE` creates a caller key",
        "--rights FILE admits many callers, and you can edit the file while the server runs",
        "--listen unix:PATH, as the only address, admits only your own user",
        "--open-write admits everybody",
      ])
  }

  /// The given options that a private database overrules.
  private func optionsForStrangers() throws -> [String] {
    [("--open-write", node.openWrite), ("--http-read anyone", try http.opensReading())].filter(\.1).map(\.0)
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

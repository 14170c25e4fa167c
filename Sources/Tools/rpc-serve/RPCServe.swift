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
    help: ArgumentHelp("How long models deleted by callers stay in the trash (default: 7d).", valueName: "time"))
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
    name: .customLong("founds-private"),
    help: ArgumentHelp("With --check: assume that the node will create a private database.", visibility: .hidden))
  var foundsPrivate = false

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
    let leavesAccessToGrants = try leavesAccessToGrants()
    if !leavesAccessToGrants { try requireNamedWriters(nodes) }
    if !joins { try Daemon.check(listen, peers: peers, nodes: nodes, at: keyFile == nil ? location : nil) }
    try http.check(hasRights: node.rightsFile != nil || leavesAccessToGrants)
    let upstream = try fetching.settings(hasHub: http.isServed && node.sharesDrives)
    let clusterAddresses = callsOnly ? nil : try node.cluster.read()?.listenAddresses(listen)
    let reporter = Reporter(isVerbose: node.verbose, isJSON: json)
    if checksOnly { return precedesStart ? try tryFirstStart(clusterAddresses) : warnOfMissingUnits(reporter) }
    for address in addresses { try address.checkPlace() }
    var configuration = try node.configuration(stage: callsOnly ? .calls : nil, tokenFile: http.tokenFile)
    voting.apply(to: &configuration.driver)
    if let trashTime { configuration.driver.trashMilliseconds = UInt64(trashTime.milliseconds) }
    configuration.addresses = clusterAddresses ?? (usesStandardAddress ? nil : addresses)
    (configuration.peers, configuration.drainMilliseconds) = (peers.map(\.peer), timeout.milliseconds)
    let rights = configuration.rights
    let web = try http.setup(rights, hasRights: node.rightsFile != nil || leavesAccessToGrants)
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
    warnOfMissingUnits(reporter)
    let path = keyFile == nil ? try location.resolve().path : nil
    let host = try path.map { path in
      let store = try location.openNode()
      configuration.driver.sharedLogs = try node.sharedLogs(in: store)
      return try NodeHost(store, directory: path, configuration, reporter)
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

  /// Whether the node needs no option about access: its database has grants or was made private, or it is part of a
  /// cluster, whose grants it may not have yet. Other machines can then write only with a grant.
  ///
  /// - Throws: if the store cannot be read, since the options are then not at fault.
  private func leavesAccessToGrants() throws -> Bool {
    if node.cluster.isGiven || checksOnly && (joins || foundsPrivate) { return true }
    // A server of commands has no store, and a check needs none to be named.
    guard keyFile == nil, let directory = try? location.resolve().path else { return false }
    let isLeft = try location.readDatabase(mayChange: !checksOnly || precedesStart) { store in
      do {
        let node = try RegistryNode(store)
        return try node.base.isRecovering || node.privacy() != Privacy() || node.joined() != nil
          || node.settings().isRestricted()
      } catch is LogError {
        // The grants may be in the blocks that the node has yet to fetch.
        return true
      }
    }
    // A store that has lost its database gets its grants back from its peers.
    return isLeft ?? (access(directory + "/secrets/registry.note", F_OK) == 0)
  }

  static let grantHint =
    "\(here: "registry-admin grant NAME") prints a token that is valid at all nodes. That command needs an "
    + "existing database: if this node is new, first start it on a local address such as 127.0.0.1"

  /// If other machines can reach the server, the operator must say who may write, so that it is never open by oversight.
  private func requireNamedWriters(_ nodes: DHTNodes) throws {
    let place =
      addresses.first { !$0.isLocal }.map { "\($0)" }
      ?? (nodes.isLocal ? nil : "this server through the DHT")
    if !node.namesWriters, let place {
      throw ToolError(
        .usage, "other machines can reach \(place), but no option says which callers may write",
        hints: (keyFile == nil ? [Self.grantHint] : []) + [
          "--allow-write KEY or --admin KEY lets the caller with that key write; "
            + "`rpc-call --make-identity FILE` creates a caller key",
          "--rights FILE gives permissions to many callers, and you can edit the file while the node runs",
          "--open-write lets every caller write",
        ])
    }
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

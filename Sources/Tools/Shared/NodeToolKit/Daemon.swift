package import HypercoreCrypto
import JSON
package import NodeServer
import RegistryCalls
package import RegistryNode
import RegistryToolKit
import StoreToolKit
package import ToolKit
package import Transport
package import TransportToolKit

/// # NodeToolKit
///
/// Makes a `NodeServer` a process, with options, signals, messages and an exit status: for `rpc-serve`,
/// `hc-log replicate --base` and `ab-linearize follow`.
package struct Daemon {
  /// Where peers are looked for, and the UDP port that the user has named.
  package var dht: (nodes: DHTNodes, port: UInt16?) = (.none, nil)
  package var sideServer: ((TransportLoop) throws -> NodeServer.AuxiliaryServer)?

  private let options: RunOptions
  private let reporter: Reporter
  private let termination: Int32
  private let statusRequests: Int32

  /// Begins to catch signals. Do this before the store is opened.
  package init(_ run: RunOptions, _ reporter: Reporter) throws {
    try run.refuseForeignOptions()
    // The other options are for the step that sets the store up.
    let inherited = run.inherited.filter { $0.setting.isTaken(by: run.stage) }
    if !inherited.isEmpty {
      reporter.notice("using the saved options \(inherited.textWithoutCommands)", event: "options")
    }
    if run.stage == nil { try run.warnIfCopy(reporter) }
    options = run
    self.reporter = reporter
    termination = try Signals.catchTermination()
    Signals.outliveTerminal()
    statusRequests = try StatusSignal.catchRequests()
  }

  /// Refuses addresses and peers that need a DHT when there is none.
  ///
  /// - Parameter location: of a store whose invitation may name one, if that is not among the nodes yet.
  package static func check(
    _ listen: [ListenAddress], peers: [ServerArgument], nodes: DHTNodes, at location: StoreLocation? = nil
  ) throws {
    guard !nodes.isChosen,
      listen.contains(where: { $0.address == .dht }) || peers.contains(where: { $0.address == .dht })
    else { return }
    let invitation = try unlessAbsent { try location.flatMap { try RegistryNode($0.open(isReadOnly: true)).joined() } }
    if invitation?.dht.isEmpty == false { return }
    if listen.contains(where: { $0.address == .dht }) { throw ToolError.noDHT() }
    if let peer = peers.first(where: { $0.address == .dht }) { throw ToolError.noDHT(peer) }
  }

  /// Serves until a signal asks the process to end.
  package func run(
    _ host: NodeHost?, extra: (any ExtraMethods)? = nil, keyPair: KeyPair, _ configuration: NodeConfiguration,
    ready: () -> Void
  ) throws {
    if configuration.driver.sharesDrives { Heap.reusesLargeBuffers() }
    // From the server's start on, only its thread may use the store. A node that cannot read its privacy lets no stranger in.
    let isPrivate = (try? host?.node.privacy().isPrivate) ?? true
    let loop = try TransportLoop.forTool()
    if dht.nodes.isChosen { try loop.serve(in: dht.nodes, port: dht.port) }
    var configuration = configuration
    configuration.dht = dht.nodes.argument
    configuration.publicPeers = Set(
      try NodeSettings(options.inherited.filter { $0.term == .whilePublic }).peers.map(\.peer))
    let server = try NodeServer(host, extra: extra, keyPair: keyPair, configuration, reporter, on: loop) {
      try sideServer?(loop)
    }
    LogTime.begin()
    let unfinished = server.serve(until: termination, statusRequests: statusRequests) {
      if let host { options.save(in: host.directory, isPrivate: isPrivate, reporter) }
      ready()
      Messages.goOnUnread()
    }
    if let refusal = host?.refusal { throw refusal }
    guard unfinished > 0 else { return }
    throw ToolError(
      .temporary,
      "at shutdown, \(counted(unfinished, "call was", "calls were")) not "
        + "finished within \(configuration.drainMilliseconds) ms",
      hint: "raise --timeout to give open calls more time at shutdown")
  }
}

extension NodeConfiguration {
  /// With the user's settings, and the programs in the store's folder.
  package static func forTool(_ stage: NodeStage?) throws(ToolError) -> Self {
    var configuration = Self(stage: stage)
    configuration.cacheByteCount = try Settings.cacheByteCount()
    let userSettings = try Settings()
    if let wait = try userSettings.value(.wait, parse: WriteWait.init(named:)) { configuration.defaults.wait = wait }
    if let consistency = try userSettings.value(.consistency, parse: Consistency.init(named:)) {
      configuration.defaults.consistency = consistency
    }
    configuration.programs = { StorePrograms(of: $0, isOfNode: true) }
    return configuration
  }
}

extension Reporter {
  /// Writes to standard error.
  package convenience init(isVerbose: Bool, isJSON: Bool) {
    self.init(isVerbose: isVerbose, isJSON: isJSON) { message in
      switch message {
      case .bare(let text): Messages.line(text)
      case .note(let text): Messages.note(text)
      case .warning(let text): Messages.warning(text)
      case .error(let text): Messages.error(text)
      case .hint(let text): Messages.hint(text)
      case .json(var object):
        object["time"] = .string(LogTime.now())
        Messages.line(JSON.object(object).text())
      }
    }
  }
}

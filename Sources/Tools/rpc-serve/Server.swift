import Autobase
import ByteCoding
import Corestore
import Glibc
import HTTP
import Hypercore
import ModelHub
import NodeHTTP
import RegistryCalls
import RegistryHTTP
import RegistryNode
import ServerToolKit
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

/// Puts the parts of `rpc-serve` together: the node, its audit log, the shell commands and HTTP.
struct Server {
  let run: RunOptions
  let checked: CheckedRun
  /// The secret key of a server without a store.
  let keyFile: String?

  private var settings: NodeSettings { run.settings }
  private var servesOwner: Bool { keyFile != nil && !settings.namesWriters }

  /// A server of commands that names no writers serves whoever can connect. Only the file of a Unix socket, which has the
  /// mode 600, limits that to the server's own user.
  func requireNamedCallers() throws {
    guard servesOwner else { return }
    let addresses = try settings.addresses(in: nil, stage: nil) ?? [ListenAddress.standard.address]
    let shared = addresses.first { if case .unix = $0 { false } else { true } }
    guard let place = shared.map({ "\($0)" }) ?? (checked.dhtNodes.isChosen ? "this server through the DHT" : nil)
    else { return }
    throw ToolError(
      .usage, "other users can reach \(place), but no option says which callers may run the commands",
      hints: [
        "--allow-write KEY admits the caller with that key; `rpc-call --make-identity FILE` creates a caller key",
        "--rights FILE admits many callers, and you can edit the file while the server runs",
        "--listen unix:PATH, as the only address, admits only your own user",
        "--open-write admits everybody",
      ])
  }

  func serve(_ reporter: Reporter, ready: () -> Void) throws {
    let (http, nodes) = (settings.http, checked.dhtNodes)
    var daemon = try Daemon(run, reporter)
    for address in settings.listen.map(\.address) + http.addresses { try address.checkPlace() }
    var configuration = try settings.configuration(stage: run.stage)
    if servesOwner { configuration.rights = Rights(RegistryRights(unnamedWriters: .all)) }
    // Only files need large blocks, and threads that share their memory wait for each other.
    if http.isServed, settings.sharesDrives { Heap.sharesBetweenThreads() }
    let limits = try httpLimits(beside: configuration.maximumConnectionCount)
    let host = try run.location.map { location in
      let store = try location.openNode()
      configuration.driver.sharedLogs = try settings.sharedLogs(in: store)
      return try NodeHost(store, directory: location.resolve().path, configuration, reporter)
    }
    if try host?.node.privacy().isPrivate == true {
      for option in try settings.optionsForStrangers() {
        reporter.warning("\(option) lets no stranger in, because the database is private", event: "private")
      }
    }
    let (path, rights) = (host?.directory, configuration.rights)
    let keyPair = try host?.keyPair ?? KeyFile.load(keyFile ?? "")
    let auditLog = try settings.auditLog.map { try WriteLog($0, store: path, rights, reporter) }
    let book = CallRecorder(host, auditLog, counts: http.isServed)
    defer { book.log?.tend() }
    let service = CommandService(
      try handlers(reporter), rights: rights, book: book, timeout: .milliseconds(configuration.drainMilliseconds))
    defer { service.stop() }
    let mayBeInvited = !nodes.isChosen && run.stage == nil
    daemon.dht = (try mayBeInvited ? settings.dht.or(host?.joined?.dht).serverNodes() : nodes, settings.dhtPort)
    try Daemon.check(settings.listen, peers: settings.peers, nodes: daemon.dht.nodes)
    if http.isServed, let host {
      let (endpoints, access) = (try http.endpoints(), try http.access(rights))
      let hub = Hub(
        directory: host.directory, uploadByteCount: http.uploadByteCount, upstream: upstream, access: access)
      daemon.sideServer = { loop in
        try HTTPListener(host, extra: service) { book.counts ?? [:] }
          .listen(
            at: endpoints, access: access, hub: hub, settings: limits, reporter, on: loop,
            widen: http.permissions.apply)
      }
    }
    try daemon.run(host, extra: service, keyPair: keyPair, configuration) {
      if let path, auditLog == nil { WriteLog.decline(in: path) }
      if let path, run.stage == nil { NodeLog(directory: path).rotateInBackground() }
      ready()
    }
  }

  private var upstream: UpstreamSettings? {
    let mirror = settings.upstream
    return checked.upstream.map {
      UpstreamSettings(
        $0, patterns: mirror.patterns, refreshMilliseconds: mirror.refreshMilliseconds, byteCount: mirror.byteCount)
    }
  }

  /// Raises the limit on open files, and gives HTTP its share of them.
  ///
  /// - Parameter others: the number of connections of peers and callers.
  private func httpLimits(beside others: Int) throws -> HTTPServerSettings {
    let http = settings.http
    var limits = HTTPServerSettings()
    let wanted = http.isServed ? http.connectionCount ?? 4_096 : 0
    let spare = http.isServed ? limits.surplusCount : 0
    // Each of up to 240 requests to an upstream has a file, and sockets in libcurl.
    let forUpstream = checked.upstream == nil ? 0 : 1_500
    // A transfer has a second descriptor of its socket.
    let room = try Descriptors.prepare(
      connections: others + 2 * wanted + spare + forUpstream, withStore: keyFile == nil)
    // Under a low limit, peers and the store keep three eighths.
    let connectionCount = min(wanted, max(1, (room - others - spare) / 2, room / 4))
    limits.connectionCount = connectionCount
    limits.surplusCount = min(spare, max(8, room - others - 2 * connectionCount, room / 8))
    if let asked = http.connectionCount, connectionCount < asked {
      Messages.warning(
        "--http-connections is reduced to \(connectionCount), because of the "
          + "limit on open files; `ulimit -n` raises that limit")
    }
    return limits
  }

  private func handlers(_ reporter: Reporter) throws -> [ExactText: any CommandHandler] {
    var handlers: [ExactText: any CommandHandler] = [:]
    for item in settings.commands {
      handlers[item.method] = CommandPool(command: item.command, maximumRunningCount: settings.commandCount ?? 8)
    }
    for item in settings.lineCommands {
      handlers[item.method] = try LineProcess(method: item.method, command: item.command, reporter: reporter)
    }
    return handlers
  }
}

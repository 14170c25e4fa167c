import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Replication
import ReplicationToolKit
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

struct ReplicateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "replicate", abstract: "Exchange logs with other stores, over sockets or a pipe.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("listen"),
    help: ArgumentHelp("Listen for peers here: HOST:PORT, unix:PATH, or dht; repeatable.", valueName: "address"))
  var listen: [ListenAddress] = []

  @Option(
    name: [.customLong("connect"), .customLong("peer"), .customLong("server")],
    help: ArgumentHelp(
      "Connect to this peer: KEY@HOST:PORT, KEY@unix:PATH, or KEY with --dht; repeatable.", valueName: "peer"),
    transform: ServerArgument.parse)
  var connect: [ServerArgument] = []

  @OptionGroup var dht: DHTOptions
  @OptionGroup var identity: Identity
  @OptionGroup var udp: DHTPortOptions

  @Flag(name: .customLong("stdio"), help: "Replicate over standard input and output.")
  var stdio = false

  @Flag(
    name: .customLong("initiator"),
    help: "With --stdio: start the handshake. Exactly one of the two sides must pass this flag.")
  var initiator = false

  @Flag(
    name: [.customLong("live"), .customLong("follow")],
    help: "Stay connected and exchange new blocks until interrupted.")
  var live = false

  @Option(
    name: .customLong("download"),
    help: ArgumentHelp(
      "What to download: all, head (only the signed length), or ranges of blocks such as 3..7,10..", valueName: "what"))
  var download = DownloadArgument.all

  @Option(
    name: .customLong("allow"),
    help: ArgumentHelp("Admit only peers with this key, even to a private database; repeatable.", valueName: "key"))
  var allow: [KeyArgument] = []

  @Flag(name: .customLong("ephemeral"), help: "Connect to peers with a temporary key instead of the store's key.")
  var ephemeral = false

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("Without --live: give up if no data arrives for this long (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  @Option(
    name: .customLong("whole-base"),
    help: ArgumentHelp("Replicate all logs of the base with this key, including its views.", valueName: "key"))
  var wholeBase: KeyArgument?

  @Option(
    name: .customLong("encryption-key"),
    help: ArgumentHelp("With --whole-base: the file with the key of an encrypted base.", valueName: "file"),
    completion: .file())
  var encryptionKey: EncryptionKeyArgument?

  @OptionGroup var stage: PeerStage
  @OptionGroup var readiness: ReadinessOptions

  @Argument(
    help:
      """
      The logs, by name or key (default: all logs of the store). To fetch a \
      log that is not in the store yet, give its key.
      """)
  var log: [LogReference] = []

  func validate() throws {
    if identity.file != nil, ephemeral || stage.isChosen {
      throw ValidationError("only one of --identity and \(ephemeral ? "--ephemeral" : "--base") can be given")
    }
    if wholeBase == nil, encryptionKey != nil { throw ValidationError("--encryption-key needs --whole-base") }
    if wholeBase != nil, stage.isChosen || download.policy != .everything {
      throw ValidationError("only one of --whole-base and \(stage.isChosen ? "--base" : "--download") can be given")
    }
    if stage.isChosen {
      if log.first?.key != nil {
        throw ValidationError("--base does not accept a key; to copy the logs of a base, use --whole-base KEY")
      }
      if !live { throw ValidationError("--base needs --live") }
      guard stdio || initiator || ephemeral || !allow.isEmpty || !log.isEmpty || download.policy != .everything else {
        return
      }
      throw ValidationError(
        "--base cannot be combined with the names of logs, --stdio, --initiator, --download, --allow or --ephemeral")
    }
    if stdio, !listen.isEmpty || !connect.isEmpty {
      throw ValidationError("--stdio cannot be combined with --listen or --connect")
    }
    if looksForPeers, isWhole {
      throw ValidationError(
        "no peers were given: pass --listen, --connect or --stdio, or name a "
          + "log so that its peers can be looked up in a DHT")
    }
    if initiator, !stdio { throw ValidationError("--initiator needs --stdio") }
  }

  private var isWhole: Bool { log.isEmpty && wholeBase == nil }

  /// Whether the peers are those that announce the logs in the DHT.
  private var looksForPeers: Bool { !stdio && listen.isEmpty && connect.isEmpty }

  func run() throws {
    if stage.isChosen { return try stage.run(self) }
    if looksForPeers, try live ? !dht.serverNodes().isChosen : dht.nodes().isEmpty {
      throw ToolError.noDHT(
        "no peers were given: pass --listen, --connect or --stdio, or configure a DHT in which to look up peers")
    }
    // With --live, ignore the timeout in the settings: it is meant for single calls and may be too short for peers.
    let time = try live ? timeout?.milliseconds ?? 30_000 : Settings.timeoutMilliseconds(timeout)
    let secret = try encryptionKey?.key()
    let store = try location.open(create: wholeBase != nil || log.contains { $0.key != nil })
    let directory = try location.resolve().path
    let keyPair = try keyPair(in: store)
    for item in listen { try item.address.checkPlace() }
    let termination = try Signals.catchTermination()
    let job = ReplicationJob(
      store: store, goals: try goals(in: store), isWhole: isWhole, policy: download.policy, isLive: live,
      timeoutMilliseconds: UInt64(clamping: time), now: TransportLoop.now)
    // The nodes of a base meet in a DHT under its key alone.
    let topics = job.goals.map(\.log.key) + [wholeBase?.key].compactMap(\.self)
    let isSeeder = live && wholeBase != nil && listen.contains { $0.address == .dht }
    if let key = wholeBase?.key {
      try job.keep(WholeBase(key, encryptionKey: secret, in: store) { options.text($0) })
    }
    let finish = try WriteGuard(store).fetching(job.goals.map(\.log))
    let admission = PeerAdmission(allowed: allow.map(\.key), named: connect.map(\.key), to: store, in: directory)
    if stdio {
      let replication = try StdioReplication(
        job: job, keyPair: keyPair, role: initiator ? .initiator : .responder, admission: admission,
        storeDirectory: directory, termination: termination
      ) { key in Messages.note("connected to \(options.text(key))") }
      readiness.announce()
      try replication.run()
    } else {
      if live, looksForPeers || !listen.isEmpty { Signals.outliveTerminal() }
      try NetworkReplication(
        job: job, keyPair: keyPair, listen: looksForPeers && live ? [.dht] : listen.map(\.address), connect: connect,
        announced: looksForPeers || isSeeder ? topics : [], dht: dht, dhtPort: udp.port, admission: admission,
        isLive: live, timeoutMilliseconds: time, storeDirectory: directory
      ) { address in
        Messages.line("listening \(PeerAddress(publicKey: keyPair.publicKey, address: address))")
      }.run(termination: termination) { readiness.announce() }
    }
    try finish()
    try report(job)
  }

  private func keyPair(in store: Corestore) throws -> KeyPair {
    if ephemeral { return .random() }
    // A setting must not change the key under which peers know a server.
    let isCaller = identity.file != nil || listen.isEmpty && !stdio && !(live && looksForPeers)
    return try (isCaller ? Identity.keyPair() : nil) ?? store.keyPair(named: "replicate")
  }

  private func goals(in store: Corestore) throws -> [ReplicationGoal] {
    guard isWhole else {
      var seen: Set<Fixed32> = []
      return try log.compactMap { reference in
        let found =
          try reference.key.map { try store.get(key: $0) }
          ?? reference.orMember(at: location) { try $0.find(in: store) }
        guard seen.insert(found.key).inserted else { return nil }
        return ReplicationGoal(found, text: reference.text, isExplicit: true, policy: download.policy)
      }
    }
    let names = try LogNames(store)
    return try store.list().compactMap { key in
      guard let found = try store.log(discoveryKey: key) else { return nil }
      return ReplicationGoal(
        found, text: names[found.key] ?? options.text(found.key), isExplicit: false, policy: download.policy)
    }
  }

  /// Prints the result, and ends with the matching status.
  private func report(_ job: ReplicationJob) throws {
    let summary = try ReplicationSummary(job)
    if stdio {
      try summary.write(options) { Messages.line($0) }
    } else {
      let output = Output.standard()
      try summary.write(options) { try output.line($0) }
      try output.flush()
    }
    summary.warn()
    try job.throwFailure(summary, isLive: live)
  }
}

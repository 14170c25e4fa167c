import ArgumentParser
import ByteCoding
import Corestore
import HypercoreCrypto
import Hyperdrive
import Replication
import ReplicationToolKit
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

struct ServeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "serve", abstract: "Let peers fetch drives, until interrupted.")

  @OptionGroup var location: StoreLocation

  @Option(
    name: .customLong("listen"),
    help: ArgumentHelp("Listen for peers here: HOST:PORT, unix:PATH, or dht; repeatable.", valueName: "address"))
  var listen: [ListenAddress] = []

  @Option(
    name: .customLong("allow"),
    help: ArgumentHelp("Admit only peers with this key, even to a private database; repeatable.", valueName: "key"))
  var allow: [KeyArgument] = []

  @OptionGroup var dht: DHTOptions
  @OptionGroup var udp: DHTPortOptions
  @OptionGroup var readiness: ReadinessOptions

  @Argument(help: "The drives to serve (default: all drives of the store, including those added later).")
  var drives: [DriveReference] = []

  func run() throws {
    let addresses = try addresses()
    let keys = try keys(in: location.openDrives())
    let (store, directory) = (try location.open(), try location.resolve().path)
    let served = ServedDrives(in: store, isWhole: drives.isEmpty)
    let goals = try keys.flatMap(served.add) + served.addNew()
    for item in listen { try item.address.checkPlace() }
    let keyPair = try store.keyPair(named: "replicate")
    let job = ReplicationJob(
      store: store, goals: goals, isWhole: false, policy: .none, isLive: true, timeoutMilliseconds: 30_000,
      now: TransportLoop.now)
    job.newGoals = served.addNew
    job.replicator.admits = served.admits
    var report = LostFileReport()
    job.replicator.onUnreadableBlock = {
      for problem in report.newProblems(of: $0, in: store) { Messages.warning(problem) }
    }
    Signals.outliveTerminal()
    try NetworkReplication(
      job: job, keyPair: keyPair, listen: addresses, connect: [], dht: dht, dhtPort: udp.port,
      admission: PeerAdmission(allowed: allow.map(\.key), to: store, in: directory), isLive: true,
      timeoutMilliseconds: 30_000, storeDirectory: directory
    ) { address in
      Messages.line("listening \(PeerAddress(publicKey: keyPair.publicKey, address: address))")
    }.run(termination: Signals.catchTermination()) {
      if goals.isEmpty { Messages.note("the store has no drives yet") }
      readiness.announce()
    }
    if case .failed(let error)? = job.end { throw error }
  }

  /// A server that was given a private address must not become public through a DHT in the settings.
  private func addresses() throws -> [TransportAddress] {
    let named = listen.map(\.address)
    if named.isEmpty || dht.isOnCommandLine, !named.contains(.dht), try dht.serverNodes().isChosen {
      return named + [.dht]
    }
    if named.isEmpty {
      throw ValidationError("pass --listen HOST:PORT, --listen unix:PATH or --dht, so that peers can connect")
    }
    return named
  }

  private func keys(in store: Corestore) throws -> [(Fixed32, String)] {
    try drives.map { reference in
      let key = try reference.key(in: location)
      guard try store.has(key: key), try Drive.isDrive(store.get(key: key, isReadOnly: true), in: store) else {
        throw ToolError(
          .negative, "the store does not have the drive \(reference.text)",
          hint: "\(here: "hc-drive get --peer KEY@ADDRESS \(SafeText.word(reference.text))") fetches it from a peer")
      }
      return (key, reference.text)
    }
  }
}

import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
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
    help: ArgumentHelp("Admit only peers with this key; repeatable.", valueName: "key"))
  var allow: [KeyArgument] = []

  @OptionGroup var dht: DHTOptions
  @OptionGroup var readiness: ReadinessOptions

  @Argument(help: "The drives (default: all drives of the store).")
  var drives: [DriveReference] = []

  func run() throws {
    let addresses = try addresses()
    let keys = try keys(in: location.openDrives())
    let store = try location.open()
    let goals = try keys.flatMap { key, text in
      let drive = try Drive(key: key, in: store)
      // A list with gaps does not tell which files are needed.
      do { try drive.warnOfLostFiles(of: store) } catch is LogError {}
      return [(drive.log, text), (try drive.contents(), "the contents of \(text)")].map {
        ReplicationGoal($0, text: $1, isExplicit: true, policy: .none)
      }
    }
    for item in listen { try item.address.checkPlace() }
    let keyPair = try store.keyPair(named: "replicate")
    let job = ReplicationJob(
      store: store, goals: goals, isWhole: false, policy: .none, isLive: true, timeoutMilliseconds: 30_000,
      now: TransportLoop.now)
    var report = LostFileReport()
    job.replicator.onUnreadableBlock = {
      for problem in report.newProblems(of: $0, in: store) { Messages.warning(problem) }
    }
    Signals.outliveTerminal()
    try NetworkReplication(
      job: job, keyPair: keyPair, listen: addresses, connect: [],
      announced: addresses.contains(.dht) ? keys.map(\.0) : [], dht: dht, allowed: Set(allow.map(\.key)),
      isLive: true, timeoutMilliseconds: 30_000, storeDirectory: location.resolve().path
    ) { address in
      Messages.line("listening \(PeerAddress(publicKey: keyPair.publicKey, address: address))")
    }.run(termination: Signals.catchTermination()) { readiness.announce() }
  }

  /// A server that was given a private address must not become public through a DHT in the settings.
  private func addresses() throws -> [TransportAddress] {
    let named = listen.map(\.address)
    if named.isEmpty || dht.isOnCommandLine, !named.contains(.dht), try !dht.nodes().isEmpty { return named + [.dht] }
    if named.isEmpty { throw ValidationError("--listen is needed, HOST:PORT or unix:PATH, or else --dht") }
    return named
  }

  private func keys(in store: Corestore) throws -> [(Fixed32, String)] {
    guard drives.isEmpty else {
      return try drives.map { reference in
        let key = try reference.key(in: location)
        guard try store.has(key: key), try Drive.isDrive(store.get(key: key, isReadOnly: true), in: store) else {
          throw ToolError(
            .negative, "the store does not have the drive \(reference.text)",
            hint: "`hc-drive get --peer KEY@ADDRESS \(Remedy.word(reference.text))` fetches it from a peer")
        }
        return (key, reference.text)
      }
    }
    let all = try store.drives().map { ($0.log.key, $0.name ?? KeyIdentifier.encode($0.log.key)) }
    guard !all.isEmpty else {
      throw ToolError(.negative, "the store has no drives", hint: "`hc-drive create NAME` makes one")
    }
    return all
  }
}

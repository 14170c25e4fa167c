public import ArgumentParser
package import Autobase
import ByteCoding
package import Corestore
import HypercoreCrypto
package import NodeServer
import RegistryCalls
public import RegistryNode
import StoreToolKit
package import ToolKit
package import Transport
package import TransportToolKit

/// The options of a node as typed values. Each property has a row in the table of ``NodeSetting``, which says what it means.
package struct NodeSettings {
  package var listen: [ListenAddress] = []
  package var peers: [ServerArgument] = []
  package var cluster = ClusterOptions(lists: [], secretFile: nil)
  package var dht = DHTOptions(choice: nil)
  package var dhtPort: UInt16?
  var name: NodeName?
  var advertised: [String] = []
  var shared: [LogReference] = []

  var isOpenForWriting = false
  var writers: [KeyArgument] = []
  var administrators: [KeyArgument] = []
  var rightsFile: String?
  package var auditLog: String?

  package var sharesDrives = false
  var keptSize: SizeArgument?
  var trashTime: DurationArgument?
  var jobs = JobSettings()
  package var http = HTTPSettings()
  package var upstream = MirrorSettings()

  package var commands: [MethodCommand] = []
  package var lineCommands: [MethodCommand] = []
  package var commandCount: Int?

  package var isVerbose = false
  var sync: StoreLocation.Sync?
  /// Not taken from the environment: a timeout that users set for their own calls would end the server's commands.
  var timeout: DurationArgument?
  var connectionCount: Int?
  var voteInterval: DurationArgument?
  var voteThreshold: Int?
  var writeDelay: DurationArgument?

  /// - Throws: `ValidationError` if a value is wrong, or if the options do not fit together.
  package init(_ options: OptionList) throws {
    for option in options.options {
      let (value, text) = (option.setting.value, option.value ?? "")
      do { try value.assign(text, &self) } catch {
        let reason = (error as? ValidationError).map { ": \($0.message)" } ?? ""
        throw ValidationError("the value '\(text)' is invalid for '\(option.name) <\(value.name)>'\(reason)")
      }
    }
    try http.validate()
    if let idle = options.idle.options.first {
      throw ValidationError("\(idle.name) needs \(idle.setting.needs.joined(separator: " or "))")
    }
    try jobs.validate()
    try upstream.validate(hasHub: http.isServed && sharesDrives)
    try validate()
  }

  private func validate() throws {
    try requireRange(1...100_000, connectionCount, "--max-connections")
    try requireRange(1...1_000, commandCount, "--jobs")
    try requireRange(0...1_000_000, voteThreshold, "--ack-threshold")
    // A call fails when it has waited for twice as long.
    if writeDelay?.milliseconds ?? 0 > 5_000 { throw ValidationError("--write-delay must be at most 5s") }
    if isOpenForWriting, !writers.isEmpty {
      throw ValidationError("only one of --open-write and --allow-write can be given")
    }
    var methods: Set<ExactText> = []
    for method in (commands + lineCommands).map(\.method) where !methods.insert(ExactText(method)).inserted {
      throw ValidationError("two commands are given for the method \(method)")
    }
    guard advertised != ["none"] else { return }
    guard advertised.count <= Contact.maximumAddressCount else {
      throw ValidationError("--advertise takes at most \(Contact.maximumAddressCount) addresses")
    }
    for text in advertised.map(\.withHost) {
      guard case .tcp(let host, 1...)? = TransportAddress(text), !OwnAddresses.isAny(host), Contact.carries(text) else {
        throw ValidationError(
          "--advertise must be a HOST:PORT at which other nodes reach this node, or the single word none, not \(text)")
      }
    }
  }

  /// Whether an option says who may write.
  package var namesWriters: Bool {
    isOpenForWriting || !writers.isEmpty || !administrators.isEmpty || rightsFile != nil
  }

  /// The options that are meant for callers without a permission, whom a private database does not admit.
  package func optionsForStrangers() throws -> [String] {
    let opensReading = try http.isServed && http.chosenReaders() == .anyone
    return (isOpenForWriting ? ["--open-write"] : []) + (opensReading ? ["--http-read anyone"] : [])
  }

  package var acknowledging: AckTimer.Settings {
    var settings = NodeConfiguration().driver.acknowledging
    if let voteInterval { settings.intervalMilliseconds = UInt64(voteInterval.milliseconds) }
    if let voteThreshold { settings.threshold = UInt64(voteThreshold) }
    return settings
  }

  /// Reads the files of permissions, tokens and the cluster's secret.
  package func configuration(stage: NodeStage?) throws(ToolError) -> NodeConfiguration {
    var configuration = try NodeConfiguration.forTool(stage)
    var files: [any RightsSource] = []
    if let rightsFile { files.append(try RightsFile(rightsFile, hasKeys: true)) }
    if let tokenFile = http.tokenFile { files.append(try RightsFile(tokenFile, hasKeys: false)) }
    configuration.rights = Rights(
      RegistryRights(
        unnamedWriters: isOpenForWriting ? .all : .none, writers: Set(writers.map(\.key)),
        administrators: Set(administrators.map(\.key))), sources: files)
    configuration.advertised = advertised.map(\.withHost)
    configuration.peers = peers.map(\.peer)
    configuration.jobs = JobCommands(jobs)
    configuration.cluster = try cluster.read()
    configuration.addresses = try addresses(in: configuration.cluster, stage: stage)
    configuration.driver.sharesDrives = sharesDrives
    configuration.driver.copies.limit = keptSize.map { UInt64($0.bytes) }
    configuration.driver.acknowledging = acknowledging
    if let name { configuration.driver.name = name }
    if let trashTime { configuration.driver.trashMilliseconds = UInt64(trashTime.milliseconds) }
    if let writeDelay { configuration.driver.writeDelayMilliseconds = UInt64(writeDelay.milliseconds) }
    if let timeout { configuration.drainMilliseconds = timeout.milliseconds }
    if let connectionCount { configuration.maximumConnectionCount = connectionCount }
    return configuration
  }

  /// Where a process listens; nil for the default address, which the other stages leave to the stage `peers`.
  package func addresses(in cluster: NamedCluster?, stage: NodeStage?) throws(ToolError) -> [TransportAddress]? {
    let hasPeers = stage == nil || stage == .peers
    if hasPeers, let cluster { return try cluster.listenAddresses(listen) }
    return hasPeers && listen.isEmpty ? nil : listen.map(\.address).filter { $0 != .dht }
  }

  /// A log given by its key need not be stored yet.
  ///
  /// - Throws: when no stored log has a given name.
  package func sharedLogs(in store: Corestore) throws -> SharedLogs {
    // To share a log named `all`, write `/all`.
    if shared.contains(where: { $0.text == "all" }) { return .all }
    return .some(Set(try shared.map { try discoveryKey(of: $0.key(in: store)) }))
  }
}

func requireRange(_ range: ClosedRange<Int>, _ number: Int?, _ option: String) throws {
  guard let number, !range.contains(number) else { return }
  throw ValidationError("\(option) must be a number from \(range.lowerBound) to \(range.upperBound)")
}

extension NodeName: ExpressibleByArgument {
  public init?(argument: String) { self.init(argument) }
}

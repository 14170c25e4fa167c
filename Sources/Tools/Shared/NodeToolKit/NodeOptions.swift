public import ArgumentParser
package import Corestore
import HypercoreCrypto
package import NodeServer
import RegistryCalls
public import RegistryNode
import StoreToolKit
package import ToolKit
import Transport
import TransportToolKit

/// The options of a node that `rpc-serve` and the stage for peers both have.
package struct NodeOptions: ParsableArguments {
  @Option(
    name: .customLong("name"),
    help: ArgumentHelp("The name of this node, which all nodes see (default: the host's name).", valueName: "name"))
  var name: NodeName?

  @Option(
    name: .customLong("allow-write"),
    help: ArgumentHelp("Give write permission to the caller with this key; repeatable.", valueName: "key"))
  var writers: [KeyArgument] = []

  @Option(
    name: .customLong("admin"),
    help: ArgumentHelp(
      "Allow the caller with this key to write, and to add and remove members; repeatable.", valueName: "key"))
  var administrators: [KeyArgument] = []

  @Flag(name: .customLong("open-write"), help: "Let every caller write, unless the database is private.")
  package var openWrite = false

  @Option(
    name: .customLong("rights"),
    help: ArgumentHelp("The permissions file for caller keys and tokens; edits apply at once.", valueName: "file"),
    completion: .file())
  package var rightsFile: String?

  @Option(
    name: .customLong("advertise"),
    help: ArgumentHelp(
      "The HOST:PORT at which other members reach this node; repeatable. "
        + "Pass --advertise none to announce no address.", valueName: "address"))
  var advertised: [String] = []

  @Option(
    name: .customLong("share"),
    help: ArgumentHelp(
      "Also serve this log to peers that know its key; repeatable. Pass --share all to serve every log.",
      valueName: "log"))
  var shared: [LogReference] = []

  @Flag(
    name: .customLong("drives"),
    help: "Store replicas of model files, and serve them.")
  package var sharesDrives = false

  @Option(
    name: .customLong("keep"),
    help: ArgumentHelp(
      "With --drives: the disk space for model files, such as 200G. The node exceeds this limit "
        + "if a version would otherwise have too few replicas for a majority.",
      valueName: "size"),
    transform: SizeArgument.space)
  var keptSize: SizeArgument?

  @OptionGroup package var cluster: ClusterOptions
  @OptionGroup var jobs: JobOptions

  @Option(
    name: .customLong("max-connections"),
    help: ArgumentHelp(
      "The maximum number of open connections; further connections are closed at once (default: 1024).", valueName: "n")
  )
  var maximumConnections: Int?

  @Flag(name: .shortAndLong, help: "Report every connection that opens or closes.")
  package var verbose = false

  package init() {}

  /// The names of those that are on the command line.
  package var given: [String] {
    [
      ("--name", name != nil), ("--allow-write", !writers.isEmpty), ("--admin", !administrators.isEmpty),
      ("--open-write", openWrite), ("--rights", rightsFile != nil), ("--advertise", !advertised.isEmpty),
      ("--share", !shared.isEmpty), ("--drives", sharesDrives), ("--keep", keptSize != nil),
      ("--max-connections", maximumConnections != nil), ("--verbose", verbose), ("--cluster", cluster.isGiven),
    ].filter(\.1).map(\.0) + jobs.given
  }

  /// Whether an option says who may write.
  package var namesWriters: Bool { openWrite || !writers.isEmpty || !administrators.isEmpty || rightsFile != nil }

  /// - Parameter tokenFile: that of `--http-tokens`.
  package func configuration(stage: NodeStage?, tokenFile: String? = nil) throws(ToolError) -> NodeConfiguration {
    var configuration = try NodeConfiguration.forTool(stage)
    var files: [any RightsSource] = []
    if let rightsFile { files.append(try RightsFile(rightsFile, hasKeys: true)) }
    if let tokenFile { files.append(try RightsFile(tokenFile, hasKeys: false)) }
    configuration.rights = Rights(
      RegistryRights(
        unnamedWriters: openWrite ? .all : .none, writers: Set(writers.map(\.key)),
        administrators: Set(administrators.map(\.key))), sources: files)
    (configuration.advertised, configuration.jobs) = (advertised.map(\.withHost), JobCommands(jobs))
    configuration.cluster = try cluster.read()
    configuration.driver.sharesDrives = sharesDrives
    configuration.driver.copies.limit = keptSize.map { UInt64($0.bytes) }
    if let name { configuration.driver.name = name }
    if let maximumConnections { configuration.maximumConnectionCount = maximumConnections }
    return configuration
  }

  /// A log given by its key need not be stored yet.
  ///
  /// - Throws: when no stored log has a given name.
  package func sharedLogs(in store: Corestore) throws -> SharedLogs {
    // To share a log named `all`, write `/all`.
    if shared.contains(where: { $0.text == "all" }) { return .all }
    return .some(Set(try shared.map { try discoveryKey(of: $0.key(in: store)) }))
  }

  package func validate() throws {
    if !(1...100_000 ~= maximumConnections ?? 1) {
      throw ValidationError("--max-connections must be a number from 1 to 100000")
    }
    if openWrite, !writers.isEmpty { throw ValidationError("only one of --open-write and --allow-write can be given") }
    if keptSize != nil, !sharesDrives { throw ValidationError("--keep needs --drives") }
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
}

extension NodeName: ExpressibleByArgument {
  public init?(argument: String) { self.init(argument) }
}

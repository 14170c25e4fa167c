import ArgumentParser
import NodeServer
import NodeToolKit
import RegistryNode
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

/// `hc-log replicate --live --base`: the stage of a node that talks to peers.
struct PeerStage: ParsableArguments {
  /// The stage's options, apart from those that `replicate` has without `--base`, too.
  enum OwnOptions: NodeArgumentChoice {
    static func includes(_ setting: NodeSetting) -> Bool {
      setting.isTaken(by: .peers) && !["--listen", "--peer", "--dht", "--dht-port", "--timeout"].contains(setting.name)
    }
  }

  @Flag(
    name: .customLong("base"),
    help:
      """
      With --live: exchange logs with other nodes, as the \"peers\" stage \
      of a node. The options below require --base.
      """)
  var isChosen = false

  @OptionGroup var node: NodeArguments<OwnOptions>

  func validate() throws {
    if !isChosen, let option = node.given.names.first {
      throw ValidationError("\(option) can be used only with --base")
    }
  }

  func run(_ command: ReplicateCommand) throws {
    let run = try RunOptions(
      OptionList.ofProcess.filter { $0.setting.isTaken(by: .peers) }, stage: .peers, at: command.location)
    let (settings, location) = (run.settings, run.location ?? command.location)
    let reporter = Reporter(isVerbose: settings.isVerbose, isJSON: command.options.json)
    var daemon = try Daemon(run, reporter)
    let nodes = try settings.dht.serverNodes()
    try Daemon.check(settings.listen, peers: settings.peers, nodes: nodes, at: location)
    for item in settings.listen { try item.address.checkPlace() }
    var configuration = try settings.configuration(stage: .peers)
    // Each caller has a second connection, to the stage for calls.
    try Descriptors.prepare(connections: 2 * configuration.maximumConnectionCount, withStore: true)
    let store = try location.openNode()
    configuration.driver.sharedLogs = try settings.sharedLogs(in: store)
    let host = try NodeHost(store, directory: location.resolve().path, configuration, reporter)
    daemon.dht = (try nodes.isChosen ? nodes : settings.dht.or(host.joined?.dht).serverNodes(), settings.dhtPort)
    try Daemon.check(settings.listen, peers: settings.peers, nodes: daemon.dht.nodes)
    try daemon.run(host, keyPair: host.keyPair, configuration) { command.readiness.announce() }
  }
}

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
  @Flag(
    name: .customLong("base"),
    help:
      """
      With --live: exchange logs with other nodes, as the \"peers\" stage \
      of a node. The options below require --base.
      """)
  var isChosen = false

  @OptionGroup var node: NodeOptions

  func validate() throws {
    if !isChosen, let option = node.given.first { throw ValidationError("\(option) can be used only with --base") }
  }

  func run(_ command: ReplicateCommand) throws {
    let nodes = try command.dht.serverNodes()
    try Daemon.check(command.listen, peers: command.connect, nodes: nodes, at: command.location)
    for item in command.listen { try item.address.checkPlace() }
    let reporter = Reporter(isVerbose: node.verbose, isJSON: command.options.json)
    var (daemon, configuration) = (try Daemon(reporter), try node.configuration(stage: .peers))
    configuration.addresses = command.listen.isEmpty ? nil : command.listen.map(\.address).filter { $0 != .dht }
    if let cluster = configuration.cluster { configuration.addresses = try cluster.listenAddresses(command.listen) }
    configuration.peers = command.connect.map(\.peer)
    if let time = command.timeout { configuration.drainMilliseconds = time.milliseconds }
    // Each caller has a second connection, to the stage for calls.
    try Descriptors.prepare(connections: 2 * configuration.maximumConnectionCount, withStore: true)
    let store = try command.location.openNode()
    configuration.driver.sharedLogs = try node.sharedLogs(in: store)
    let directory = try command.location.resolve().path
    let host = try NodeHost(store, directory: directory, configuration, reporter)
    daemon.dht = (try nodes.isChosen ? nodes : command.dht.or(host.joined?.dht).serverNodes(), command.udp.port)
    try Daemon.check(command.listen, peers: command.connect, nodes: daemon.dht.nodes)
    try daemon.run(host, keyPair: host.keyPair, configuration) { command.readiness.announce() }
  }
}

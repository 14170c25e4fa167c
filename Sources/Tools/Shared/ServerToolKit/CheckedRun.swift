import ArgumentParser
import ModelToolKit
import NodeServer
package import NodeToolKit
import RegistryCalls
import RegistryNode
import ToolKit
import Transport
package import TransportToolKit
package import Upstream

/// # ServerToolKit
///
/// The part of a node's options that needs HTTP, which the stages `peers` and `order` do not link. `rpc-serve` and its
/// launchers in `registry-admin` check a run with the same code.
package struct CheckedRun {
  package let dhtNodes: DHTNodes
  package let upstream: Upstream?
  private let run: RunOptions

  /// Checks all that needs neither a socket nor a change of the store.
  ///
  /// - Parameter joins: whether the node gets its database from elsewhere. An invitation may name a DHT.
  package init(_ run: RunOptions, joins: Bool = false) throws {
    let settings = run.settings
    self.run = run
    if run.stage == .calls { try Self.refuseOtherStages(in: run) }
    let builtIn = (settings.commands + settings.lineCommands).map(\.method).first { method in
      RegistryMethod.named(method) != nil || NodeMethod(rawValue: method)?.isAnsweredWithPeers == true
    }
    if let builtIn, run.location != nil {
      throw ValidationError(
        "\(builtIn) is a built-in method of the registry: choose another method name for the command")
    }
    dhtNodes = try run.stage == .calls ? .none : settings.dht.serverNodes()
    if !joins { try Daemon.check(settings.listen, peers: settings.peers, nodes: dhtNodes, at: run.location) }
    if settings.http.isServed { _ = try (settings.http.access(Rights()), settings.http.endpoints()) }
    let mirror = settings.upstream
    let hub = UpstreamOptions(address: mirror.address, tokenFile: mirror.tokenFile, neighbours: mirror.neighbours)
    try hub.validate()
    upstream = try hub.open()
    _ = try settings.addresses(in: settings.cluster.read(), stage: run.stage)
  }

  private static func refuseOtherStages(in run: RunOptions) throws {
    for option in run.given.options where option.canBeSaved && !option.setting.isTaken(by: .calls) {
      // The stage can listen for callers, but it is in no DHT.
      let isListening = option.name == "--listen"
      guard !isListening || option.value == "dht", let stage = NodeStage.allCases.first(where: option.setting.isTaken)
      else { continue }
      throw ValidationError(
        "\(isListening ? "--listen dht" : option.name) cannot be used with --calls-only, because it belongs to "
          + "another stage: pass it to \(here: stage.command)")
    }
  }

  /// Fails as the node would, if the store has no database yet.
  package func tryFirstStart(joins: Bool) throws {
    guard let location = run.location, case let directory = try location.resolve().path,
      NodeLock.holder(directory: directory) == nil, try !location.hasDatabase()
    else { return }
    let (trial, settings) = (FirstStartTrial(directory: directory), run.settings)
    // A node that joins creates no database, so only its addresses matter here: the members are about to learn those.
    if !joins {
      _ = try settings.configuration(stage: run.stage)
      try settings.auditLog.map(trial.append)
    }
    if let port = settings.dhtPort, dhtNodes.isChosen { try trial.bind(udpPort: port) }
    // A node without --listen takes another port if the default port is in use.
    let own = try settings.addresses(in: settings.cluster.read(), stage: run.stage) ?? []
    try trial.listen(at: own + settings.http.addresses)
  }
}

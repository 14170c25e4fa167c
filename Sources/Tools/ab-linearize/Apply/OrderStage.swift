import ApplyProgram
import Autobase
import Corestore
import Glibc
import NodeServer
import NodeToolKit
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// `ab-linearize follow` on the base of a node: the stage that orders, applies, votes and signs.
struct OrderStage {
  let command: FollowCommand

  /// Whether the command line means the base of a node: it names its namespace, or none while the store has no other
  /// base to follow.
  func isMeant() throws -> Bool {
    if let namespace = command.namespace { return namespace == RegistryNode.namespace }
    guard !command.founds, command.base == nil else { return false }
    // On a full disk, only a store that is opened for writing may work.
    guard let store = try unlessAbsent({ try command.location.open() }) else { return false }
    return try !store.namespace(FollowCommand.standardNamespace).has(name: "local")
      && RegistryNode.baseKey(in: store) != nil
  }

  func run() throws {
    guard !command.founds, command.base == nil, !command.append, !command.optimistic,
      try command.encryption.key() == nil
    else {
      throw ToolError(
        .refused,
        "--init, --base, --append, --optimistic and an encryption key cannot be used with the database of a node",
        hint: "use \(here: "registry-admin init") to create or join a database, and rpc-call to write to it")
    }
    let reporter = Reporter(isVerbose: false, isJSON: command.options.json)
    // With --once, this is a command on the store, and no run of its node.
    let given = OptionList.ofProcess.filter { $0.setting.isTaken(by: .order) }
    let run = try RunOptions(given, stage: .order, at: command.once ? nil : command.location)
    let daemon = try command.once ? nil : Daemon(run, reporter)
    let store = try (run.location ?? command.location).openNode()
    let program = try program()
    var configuration = try run.settings.configuration(stage: .order)
    configuration.application = program
    let directory = try command.location.resolve().path
    let hasPeers = NodeStage.peers.holder(directory: directory) != nil
    if daemon == nil, hasPeers { LogState.awaitConfirmation(in: try command.location.openNode(isReadOnly: true)) }
    let host = try NodeHost(store, directory: directory, configuration, reporter)
    let base = host.node.base
    guard let daemon else { return try once(host.node, program, as: hasPeers ? .vote : .caller) }
    if let program { host.driver.perform = { try Self.perform($0, base, program) } }
    try daemon.run(host, keyPair: host.keyPair, configuration) { command.readiness.announce() }
  }

  private func program() throws -> ProgramApplication? {
    let program = try command.application.program(.base)
    let views = program?.views ?? command.application.view
    guard views == [RegistryView.name] || program == nil && views.isEmpty else {
      throw ToolError(
        .refused,
        "the database of a node must have exactly one view, named \(RegistryView.name); "
          + "the requested views are: \(views.joined(separator: ", "))",
        hint: "leave out --apply and --view, or use `hdb-view apply --answer` as the apply program")
    }
    return program.map { ProgramApplication($0) }
  }

  /// - Parameter origin: without a `peers` stage, nobody could confirm the log, so the vote counts as a command on a stopped node.
  private func once(_ node: RegistryNode, _ program: ProgramApplication?, as origin: LogState.Origin) throws {
    let base = node.base
    // The only running node is this process, which has no peers to wait for.
    if origin == .caller { node.logGate.countedWaitIsOver = true }
    // Also orders what is stored.
    let vote = { _ = try node.logGate.appending(as: origin) { try base.acknowledge() } }
    if let program { try program.perform(base, vote) } else { try vote() }
    if node.logState == .unconfirmed, node.decision(for: origin) != .append {
      let refusal = AppendRefusal(state: .unconfirmed)
      throw ToolError(
        .temporary, "this node did not vote: \(refusal)", hint: QuotedCommand.aimingAll(in: refusal.remedy, at: .here))
    }
    guard let obstacle = base.obstacle else { return }
    throw ToolError(
      .temporary, "the base is not up to date, because it is waiting for \(obstacle)",
      hint: "\(here: NodeStage.peers.command) connects the node to its peers")
  }

  private static func perform(_ step: () throws -> Void, _ base: Autobase, _ program: ProgramApplication) throws {
    do { try program.perform(base, step) } catch is ApplyPending {
      throw RegistryFailure.busy(
        "could not update the view: the order of the log entries kept changing before the apply program could finish")
    } catch let error as ApplyProgramError {
      // Only a new start brings the program back. No transaction is open while it is asked.
      Messages.report(error.toolError)
      exit(error.toolError.status.rawValue)
    }
  }
}

extension OrderStage: NodeArgumentChoice {
  static func includes(_ setting: NodeSetting) -> Bool { setting.isTaken(by: .order) }
}

import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import Hypercore
import JSON
import NodeAdmin
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// The options and steps that the commands for grants, retention rules and privacy share (docs/internals/adr/0051).
struct SettingChange: ParsableArguments {
  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(help: ArgumentHelp("How long to wait for the other nodes (default: 15s).", valueName: "time"))
  var timeout: DurationArgument?

  var directory: String { get throws { try location.resolve().path } }

  func deadline() throws -> WaitDeadline {
    try WaitDeadline(directory: directory, milliseconds: Settings.timeoutMilliseconds(timeout, default: 15_000))
  }

  /// Lets the node catch up with a majority.
  ///
  /// - Parameter isRequired: whether to fail if a change could not be signed, instead of warning.
  func catchUp(isRequired: Bool) throws {
    let (store, live) = try (location.openNode(isReadOnly: true), LiveStatus.ask(directory: directory).status)
    guard let obstacle = try FreshRead.perform(on: store, directory: directory, live: live, isForced: !isRequired)
    else { return }
    // Members without heartbeats confirm no reads, but may sign.
    let maySign = obstacle == .unsupported || live?.nodes?.contains { $0.operations == nil } == true
    guard isRequired, !maySign else {
      return Messages.warning("this node's state may be stale: \(obstacle.rawValue)")
    }
    throw ToolError(
      .temporary, "nothing was changed, because \(obstacle.rawValue)",
      hint: "this node and a majority of the indexers must be up; \(here: "registry-admin status") shows which are up")
  }

  func read<R>(_ body: (RegistryNode) throws -> R) throws -> R {
    let store = try location.openNode(isReadOnly: true)
    return try awaitingBlocks { try store.read { try body(RegistryNode(store)) } }
  }

  /// A node that has just joined is still fetching its view.
  private func awaitingBlocks<R>(_ body: () throws -> R) throws -> R {
    var patience = try deadline()
    while true {
      do { return try body() } catch LogError.blockNotAvailable {
        if NodeLock.holder(directory: try directory) != nil, patience.wait() { continue }
        throw ToolError(
          .temporary, "the node has not fetched the settings from its peers yet",
          hint: "run this command at another node, or try again after `registry-admin status --wait-synced`")
      }
    }
  }

  /// Appends operations in the transaction in which they were planned.
  ///
  /// - Returns: the log entry of each.
  @discardableResult
  func append(_ plan: (RegistryNode) throws -> [DatabaseOperation]) throws -> [Ticket] {
    let store = try location.openNode(isReadOnly: false)
    return try awaitingBlocks {
      try store.write {
        let node = try RegistryNode.existing(in: store)
        guard try node.isWriter(), let log = node.base.local else { throw Recovery.unwritable(node) }
        let (operations, length) = (try plan(node), log.length)
        try WriteBatch.commit(operations, at: node, gate: node.gate(directory: directory))
        return operations.indices.map { Ticket(writer: log.key, length: length + UInt64($0) + 1) }
      }
    }
  }

  /// Waits until operations are signed, and fails if a concurrent change has come first.
  ///
  /// - Parameter otherwise: what it means for the user if they are signed only later.
  func awaitSignatures(_ tickets: some Collection<Ticket>, otherwise: String) throws {
    var patience = try deadline()
    LiveStatus.requestVotes(directory: try directory)
    let progress = CallState()
    func isSigned(_ node: RegistryNode) throws -> Bool {
      try node.base.refresh()
      return try progress.isSigned(by: node)
    }
    while try !read(isSigned) {
      if NodeLock.holder(directory: try directory) != nil, patience.wait() { continue }
      throw ToolError(
        .temporary, "the change is stored, but a majority of the indexers has not signed it yet", hint: otherwise)
    }
    guard try read({ node in try tickets.allSatisfy { try node.records.refusal(of: $0) == nil } }) else {
      throw ToolError(
        .refused, "another node has changed or removed the same setting meanwhile, so this change has no effect",
        hint: "check the current setting, and run this command again if you still want the change")
    }
  }

  /// The nodes that have not confirmed a change.
  struct Unconfirmed {
    let names: String
    let json: JSON
    let isEveryNode: Bool
  }

  /// Waits until the nodes that are up enforce the settings of this store, and warns about all others.
  ///
  /// - Parameter state: the state of the view in which the change counts.
  func awaitNodes(_ state: (SettingStamps) -> Fixed32, warning: String) throws -> Unconfirmed {
    var (patience, isConfirmed) = (try deadline(), false)
    let start = ContinuousClock.now
    while true {
      let answer = LiveStatus.ask(directory: try directory)
      let behind = try read { node in
        let own = state(try SettingStamps(node))
        let members = try node.members().filter { !$0.member.isRemoved }.map(\.key)
        guard let nodes = answer.status?.nodes else {
          // A stopped node has the change when it starts.
          let isStopped = NodeLock.holder(directory: try directory) == nil
          return try members.filter { !isStopped || $0 != node.localKey }.map {
            LiveStatus.Node(key: $0, card: try node.card(of: $0))
          }
        }
        isConfirmed = isConfirmed || nodes.contains { $0.settings.map(state) == own }
        // A node that is no member and has no settings was not let in.
        return nodes.filter { ($0.settings != nil || members.contains($0.key)) && $0.settings.map(state) != own }
      }
      // A node's own permissions may still admit an outsider, which then confirms at once.
      let outsiders = try read { try Self.outsiders(among: behind, $0) }
      let others = behind.filter { node in !outsiders.contains { $0.key == node.key } }
      let awaited = ContinuousClock.now < start + .seconds(2) ? behind : others
      if awaited.contains(where: \.mayConfirm) || answer.silence(processID: nil) != nil, patience.wait() { continue }
      if !others.isEmpty { Messages.warning("\(warning): \(names(others))") }
      if !outsiders.isEmpty {
        // A successor often has the same name, and must not be stopped.
        let all = answer.status?.nodes ?? []
        let list = outsiders.map { node in
          (all.count { $0.name == node.name } > 1 ? "the former " : "") + names([node])
        }
        Messages.warning(
          "stop these nodes, which may accept outdated grants because the "
            + "private cluster no longer sends them changes: "
            + list.sorted().joined(separator: ", "))
      }
      return Unconfirmed(
        names: names(behind),
        json: .array(
          behind.map { ["key": .string(options.text($0.key)), "name": $0.name.map { .string($0) } ?? .null] }),
        isEveryNode: !behind.isEmpty && !isConfirmed)
    }
  }

  /// The nodes that a private cluster admits neither as members nor by a grant.
  private static func outsiders(among nodes: [LiveStatus.Node], _ node: RegistryNode) throws -> [LiveStatus.Node] {
    guard !nodes.isEmpty, try node.privacy().isPrivate else { return [] }
    let (members, now) = (try node.members().filter { !$0.member.isRemoved }.map(\.key), SystemClock.milliseconds())
    let grants = try node.settings().holders().flatMap(\.grants).filter { !$0.isSuspended && !$0.hasExpired(at: now) }
    return nodes.filter { other in !members.contains(other.key) && !grants.contains { $0.credential == other.server } }
  }

  private func names(_ nodes: [LiveStatus.Node]) -> String {
    nodes.map { ($0.name ?? options.text($0.key)) + ($0.supportsSettings ? "" : " (not known to enforce grants)") }
      .sorted().joined(separator: ", ")
  }
}

extension LiveStatus.Node {
  fileprivate var supportsSettings: Bool { operations?.contains(DatabaseOperation.Common.configure.rawValue) == true }
  fileprivate var mayConfirm: Bool { supportsSettings && (presence == .up || presence == .checking) }
}

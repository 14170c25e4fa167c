import ArgumentParser
import AutobaseOrder
import Corestore
import JSON
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

struct PrivacyCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "privacy", abstract: "Show or change whether the database is public or private.")

  enum Choice: String, ExpressibleByArgument, CaseIterable { case `private`, `public` }

  @OptionGroup var change: SettingChange

  @Flag(
    name: .customLong("force"),
    help: """
      Go private even if that may lock out indexers that are needed for signing. Go public \
      even if that lets holders of limited tokens read everything.
      """)
  var isForced = false

  @Argument(help: "The new setting, for all nodes of the database.")
  var choice: Choice?

  var location: StoreLocation { change.location }
  private var options: OutputOptions { change.options }
  var isDryRun: Bool { choice == nil }

  func perform() throws {
    let store = try location.openNode(isReadOnly: choice == nil)
    if let choice {
      let live = try choice == .private ? LiveStatus.ask(directory: location.resolve().path).status : nil
      try store.write {
        let node = try RegistryNode.forTool(store)
        let privacy = try node.privacy()
        guard try node.isWriter() else { return try choose(choice, atNonMember: node) }
        if choice == .private { try requireMajority(at: node, live) }
        if choice == .public, !isForced { try requireNoLimits(at: node) }
        try node.adopt(choice == .private ? privacy.closedAnew : privacy.turned(private: false))
      }
    }
    let closing = try choice == .private ? Closing.awaited(by: change) : nil
    let (access, plain) = try change.read { node in
      let nodes = try KnownNodes(node, nil)
      let plain = (try? node.membersIgnoringPrivacy(nil)) ?? []
      return (try KnownAccess(node), plain.map { nodes.beside(options.text($0)) })
    }
    if access.isPrivate, !plain.isEmpty {
      Messages.warning(
        "the following members might still let anyone read the database, because "
          + "they may run JavaScript, which ignores the privacy setting: " + plain.joined(separator: ", "))
    }
    let output = Output.standard()
    if options.json {
      var object = JSONObject([("private", access.json)])
      object["unconfirmed"] = closing?.json(options)
      try output.line(.object(object))
      try output.flush()
    }
    try closing?.require(options)
    if !options.json { try output.line(access.word ?? "unknown") }
    try output.flush()
    if access.word == nil, !options.json { Messages.note("the database is \(access.text)") }
  }

  /// A node that is no member has no say in the setting. Only while such a node cannot tell the setting, its operator may
  /// confirm that the database is public. The count stays, so that a later choice of the members wins.
  private func choose(_ choice: Choice, atNonMember node: RegistryNode) throws {
    guard choice == .public, node.isPrivacyUnknown else { throw Recovery.unwritable(node) }
    try node.adopt(node.privacy())
  }

  /// Teams with limited tokens rely on their models being hidden, and a public registry hides nothing.
  private func requireNoLimits(at node: RegistryNode) throws {
    guard try node.privacy().isPrivate else { return }
    let now = SystemClock.milliseconds()
    let limited = try node.settings().holders().filter { holder in
      holder.grants.contains { $0.isLimited && !$0.hasExpired(at: now) }
    }
    guard !limited.isEmpty else { return }
    throw ToolError(
      .refused,
      "refusing to make the registry public, because everyone could then read every model. "
        + "These callers are currently limited to a prefix by their grants: "
        + limited.map(\.holderName).joined(separator: ", "),
      hint: "revoke their grants first, or give --force")
  }

  private func requireMajority(at node: RegistryNode, _ live: LiveStatus?) throws {
    let nodes = try KnownNodes(node, live)
    var check = nodes.check(at: node)
    check.isForced = isForced
    do { try check.requireMajorityWhenPrivate(live?.plainPeers ?? []) } catch let refusal as MemberRefusal {
      throw nodes.error(refusal, options)
    }
  }
}

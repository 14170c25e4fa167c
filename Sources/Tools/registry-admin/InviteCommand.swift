import ArgumentParser
import ByteCoding
import Corestore
import HypercoreCrypto
import JSON
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit
import Transport

struct InviteCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "invite", abstract: "Print an invitation with which one new node can join.",
    discussion: "This node must be running, now and when the invitation is used. Keep the invitation secret.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("expires"),
    help: ArgumentHelp("How long the invitation is valid (default: 1d).", valueName: "time"),
    transform: DurationArgument.age)
  var lifetime: DurationArgument?

  @Flag(name: .customLong("no-vote"), help: "Invite the new node as a plain writer, which does not vote.")
  var isPlain = false

  @Flag(name: .customLong("list"), help: "List this node's invitations instead of creating one.")
  var lists = false

  @Option(
    name: .customLong("withdraw"),
    help: ArgumentHelp("Revoke this invitation, given in full or by its id.", valueName: "invitation"))
  var withdrawn: String?

  func validate() throws {
    guard [lifetime != nil || isPlain, lists, withdrawn != nil].count(where: \.self) < 2 else {
      throw ValidationError("--list and --withdraw cannot be combined with each other, or with --expires or --no-vote")
    }
    if lifetime?.milliseconds == 0 { throw ValidationError("--expires must be greater than 0") }
  }

  var isDryRun: Bool { lists }

  func perform() throws {
    let (store, output) = (try location.openNode(isReadOnly: lists), Output.standard())
    if lists {
      try store.read { try list(RegistryNode(store), to: output) }
    } else if let withdrawn {
      let item = try store.write { try withdraw(withdrawn, RegistryNode.forTool(store)) }
      try options.json ? output.line(.object(object(item, state: "withdrawn"))) : output.line("withdrew \(item.id)")
    } else {
      try invite(store, to: output)
    }
    try output.flush()
  }

  private func invite(_ store: Corestore, to output: Output) throws {
    let directory = try location.resolve().path
    guard let live = LiveStatus.ask(directory: directory).status else {
      throw ToolError(
        .temporary, "cannot create an invitation, because the node of this store is not running, or does not answer",
        hint: "a new node joins through this store's node, so start that node first")
    }
    let hints = ["restart this node with --listen 0.0.0.0:9737, with --advertise HOST:PORT, or with --dht NODES"]
    guard live.canBeReached else {
      throw ToolError(
        .refused, "cannot create an invitation, because this node has no address at which a new node could reach it",
        hints: hints)
    }
    try location.catchUp(live)
    let (invitation, item) = try store.write {
      let node = try RegistryNode.forTool(store)
      guard try node.isWriter() else { throw Recovery.unwritable(node) }
      return try node.invite(through: live, lifetime: UInt64(lifetime?.milliseconds ?? 86_400_000), isPlain: isPlain)
    }
    var object = object(item, state: "open")
    object["token"] = .string(invitation.token)
    guard !options.json else { return try output.line(.object(object)) }
    try output.line(invitation.token)
    try output.flush()
    if live.dht.isEmpty, live.addresses.allSatisfy({ TransportAddress($0)?.isLocal == true }) {
      Messages.warning(
        "this node is reachable only from this machine, so nodes on other machines cannot use the "
          + "invitation. To invite such a node, \(hints[0]); then create a new invitation")
    }
    Messages.hint(
      "on the new node, run `registry-admin start --join INVITATION`. The invitation works once, and expires "
        + "at \(timeText(milliseconds: item.expiry)). Keep the invitation secret: until it is used, anyone who has "
        + "it can become a member. To revoke it, run \(here: "registry-admin invite --withdraw \(item.id)")")
  }

  private func withdraw(_ text: String, _ node: RegistryNode) throws -> Invitations.Item {
    var all = try Invitations(of: node)
    let secret = (try? Invitation(token: text))?.secret
    guard let index = all.items.firstIndex(where: { item in secret.map(item.matches) ?? (item.id == text) }) else {
      throw ToolError(
        .negative, "this node has no such invitation",
        hint: "\(here: "registry-admin invite --list") lists this node's invitations")
    }
    if let user = all.items[index].user, try PendingJoins(node).all().contains(user) {
      try PendingJoins(node).forget(user)
    } else if let user = all.items[index].user {
      throw ToolError(
        .refused, "cannot withdraw the invitation, because it has already been used",
        hint: "\(here: "registry-admin remove-writer \(options.text(user))") removes the node that used the invitation")
    }
    let item = all.items.remove(at: index)
    try all.save()
    return item
  }

  private func list(_ node: RegistryNode, to output: Output) throws {
    let (nodes, now) = (try KnownNodes(node, nil), SystemClock.milliseconds())
    let awaited = try PendingJoins(node).all()
    var table = Table(layout: [
      .init("ID"), .init("STATE"), .init("ROLE", dropRank: 1), .init("EXPIRES"), .init("USED BY"),
    ])
    for item in try Invitations(of: node).items {
      let state = item.user != nil ? "used" : item.expiry <= now ? "expired" : "open"
      if options.json { try output.line(.object(object(item, state: state))) }
      let user = item.user.map { user in
        let key = options.text(user)
        let remark = awaited.contains(user) ? ", which has not joined yet" : ""
        return Table.Cell(nodes.beside(key) + remark, brief: (nodes.name(user) ?? BriefText.shortKey(key)) + remark)
      }
      table.add(cells: [
        .init(item.id), .init(state), item.isPlain ? "writer, no vote" : "indexer",
        .time(timeText(milliseconds: item.expiry)), user ?? "",
      ])
    }
    if !options.json { try table.write(to: output) }
  }

  private func object(_ item: Invitations.Item, state: String) -> JSONObject {
    JSONObject([
      ("id", .string(item.id)), ("state", .string(state)), ("isPlain", .bool(item.isPlain)),
      ("expires", .string(timeText(milliseconds: item.expiry))),
      ("usedBy", item.user.map { .string(options.text($0)) } ?? .null),
    ])
  }
}

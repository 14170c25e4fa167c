import ArgumentParser
import ByteCoding
import Corestore
import JSON
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

struct GrantCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "grant", abstract: "Give a new token or a caller key a permission at all nodes.")

  @Argument(help: "The holder's name, shown in the audit log and as the author of uploads.")
  var name: String

  @Option(
    name: .customLong("right"),
    help: ArgumentHelp("read, write, write:PREFIX or admin; repeatable.", valueName: "right"))
  var rights = ["write"]

  @Option(help: ArgumentHelp("Grant it to this caller key, instead of printing a token.", valueName: "key"))
  var key: KeyArgument?

  @Option(name: .customLong("expires"), help: ArgumentHelp("End it after this time, such as 90d.", valueName: "time"))
  var lifetime: DurationArgument?

  @OptionGroup var change: SettingChange

  var location: StoreLocation { change.location }
  var isDryRun: Bool { false }

  func validate() throws {
    try MakeTokenCommand.check(rights, name)
    try Self.refuseToken(as: name)
    if name.first?.isWhitespace == true || name.last?.isWhitespace == true {
      throw ValidationError("the name begins or ends with a space")
    }
    if lifetime?.milliseconds == 0 { throw ValidationError("leave --expires out for a grant that never expires") }
  }

  /// Names go into the logs, which every reader sees.
  static func refuseToken(as name: String) throws {
    guard name.hasPrefix(RightsLine.tokenPrefix), name.utf8.count > 32 else { return }
    throw ValidationError("give the holder's name, not a token; `registry-admin grants` lists the names")
  }

  func perform() throws {
    try change.catchUp(isRequired: true)
    let (token, now) = (RightsLine.newToken(), SystemClock.milliseconds())
    let grant = ClusterGrant(
      key.map { .key($0.key) } ?? .init(token: token), rights: rights,
      expiry: lifetime.map { now + UInt64($0.milliseconds) })
    var (others, isFirst) = ([ClusterGrant](), false)
    let tickets = try change.append { node in
      let (holder, restricting) = try (node.settings().holder(name), node.settings().restricting())
      (others, isFirst) = (holder.grants.filter { $0.credential != grant.credential }, !restricting.isEmpty)
      return restricting + [holder.setting(others + [grant])]
    }
    if isFirst {
      Messages.note("this is the first grant: callers on a node's own machine now need a permission to write, too")
    }
    try change.awaitSignatures(
      tickets.suffix(1),
      otherwise: key == nil
        ? "nobody has its token; run this again when a majority is up"
        : "it holds once it is signed, unless you revoke it")
    let unheard = try change.awaitNodes(\.signed, warning: "these nodes have not confirmed the grant")
    let output = Output.standard()
    if change.options.json {
      var object = grant.object(of: name, change.options)
      (object["token"], object["unconfirmed"]) = (key == nil ? .string(token) : .null, unheard)
      try output.line(.object(object))
    } else if key == nil {
      try output.line(token)
    }
    try output.flush()
    Messages.note(
      "granted \(rights.joined(separator: ", ")) to \(name)" + (grant.expiry == nil ? "" : " until \(grant.expiryText)")
        + (key == nil ? "; the token is not shown again" : ""))
    if case let count = others.count(where: { !$0.isSuspended && !$0.hasExpired(at: now) }), count > 0 {
      Messages.note("\(name) also keeps \(counted(count, "earlier grant")); to replace grants, revoke the name first")
    }
  }
}

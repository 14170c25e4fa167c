import ArgumentParser
import ByteCoding
import Corestore
import HypercoreCrypto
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
    help: ArgumentHelp(
      "read, read:PREFIX, write, write:PREFIX or admin; repeatable (default: what the name has, else write).",
      valueName: "right"))
  var rights: [String] = []

  @Option(help: ArgumentHelp("Grant it to this caller key, instead of printing a token.", valueName: "key"))
  var key: KeyArgument?

  @Option(
    name: .customLong("expires"), help: ArgumentHelp("End it after this time, such as 90d.", valueName: "time"),
    transform: DurationArgument.age)
  var lifetime: DurationArgument?

  @OptionGroup var change: SettingChange

  var location: StoreLocation { change.location }
  var isDryRun: Bool { false }

  func validate() throws {
    if rights.contains(where: { RightsLine.grant($0) ?? ClusterGrant.limitedGrant($0) == nil }) {
      throw ValidationError("--right takes read, write, write:PREFIX or admin, and for a token also read:PREFIX")
    }
    if ClusterGrant.limits(rights), let wide = rights.first(where: { ClusterGrant.limitedGrant($0) == nil }) {
      throw ValidationError(
        "\(wide) allows reading everything, so it contradicts read:PREFIX; give each --right a prefix")
    }
    try MakeTokenCommand.check(name: name)
    try Self.refuseCredential(as: name)
    if rights.joined().contains(where: "*,".contains) {
      throw ValidationError(
        "a prefix is the beginning of the names, such as team/, without * or commas; repeat --right for several")
    }
    if name.first?.isWhitespace == true || name.last?.isWhitespace == true {
      throw ValidationError("the name begins or ends with a space")
    }
    if lifetime?.milliseconds == 0 { throw ValidationError("leave --expires out for a grant that never expires") }
  }

  /// Names go into the logs, which every reader sees.
  static func refuseCredential(as name: String) throws {
    if (try? KeyIdentifier.decode(name)) != nil {
      throw ValidationError(
        "give the holder's name, not a key; grant takes the key after --key")
    }
    guard name.hasPrefix(RightsLine.tokenPrefix), name.utf8.count > 32 else { return }
    throw ValidationError("give the holder's name, not a token; \(here: "registry-admin grants") lists the names")
  }

  func perform() throws {
    try change.catchUp(isRequired: true)
    let (token, now) = (RightsLine.newToken(), SystemClock.milliseconds())
    func make(_ rights: [String]) -> ClusterGrant {
      ClusterGrant(
        key.map { .key($0.key) } ?? .init(token: token), rights: rights,
        expiry: lifetime.map { now + UInt64($0.milliseconds) })
    }
    var (grant, replaced, others, isFirst) = (make(rights), [ClusterGrant](), [ClusterGrant](), false)
    let tickets = try change.append { node in
      let (holder, restricting) = try (node.settings().holder(name), node.settings().restricting())
      (others, isFirst) = (holder.grants.filter { $0.credential != grant.credential }, !restricting.isEmpty)
      replaced = holder.grants.filter { $0.credential == grant.credential }
      if rights.isEmpty { grant = make(try defaultRights(after: replaced.isEmpty ? others : replaced)) }
      if grant.isLimited { try requireEnforceableLimit(at: node) }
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
    do { try write(grant, token, unheard.json) } catch let error as ToolError where key == nil {
      throw ToolError(
        error.status, "the grant holds, but its token is lost: \(error.message)",
        hint: "run this again; \(here: RemainingAccess.revoking(name)) ends all grants of the name")
    }
    Messages.note(
      "granted \(grant.rights.joined(separator: ", ")) to \(name)"
        + (grant.expiry == nil ? "" : " until \(grant.expiryText)")
        + (key == nil ? "; the token is not shown again" : ""))
    change.warn(ofPrefixes: PrefixCheck.prefixes(of: grant.rights))
    for old in replaced {
      Messages.note(
        "this replaces the key's grant of \(old.rights.joined(separator: ", ")) "
          + (old.expiry == nil ? "without expiry" : "until \(old.expiryText)")
          + (old.expiry != nil && grant.expiry == nil ? "; the new one never expires" : ""))
    }
    if case let count = others.count(where: { !$0.isSuspended && !$0.hasExpired(at: now) }), count > 0 {
      Messages.note(
        "\(name) also keeps \(counted(count, "earlier grant")); to replace grants, revoke the name first, and repeat --right"
      )
    }
    if grant.isLimited, others.contains(where: { !$0.isLimited && !$0.hasExpired(at: now) }) {
      Messages.warning("an earlier grant of \(name) still reads everything")
    }
    if !grant.isLimited, others.contains(where: { $0.isLimited && !$0.hasExpired(at: now) }) {
      Messages.warning(
        "this grant reads everything, although another grant of \(name) is limited; only --right read:PREFIX sets a limit"
      )
    }
  }

  /// Refuses a limit that would not keep the holder from the other models.
  private func requireEnforceableLimit(at node: RegistryNode) throws {
    guard key == nil else {
      throw ToolError(
        .usage, "a key cannot be limited to read:PREFIX, since a key that is let in can replicate everything",
        hint: "leave --key out to get a token, or give a --right that reads everything")
    }
    guard try node.newestDefinition().isRegistry else {
      throw ToolError(.refused, "read:PREFIX works only for the models of a registry, and this database is none")
    }
    guard try node.privacy().isPrivate else {
      throw ToolError(
        .refused, "read:PREFIX needs a private registry, since anybody can read all of a public one",
        hint: "\(here: "registry-admin privacy private") makes it private")
    }
  }

  /// A renewal must not widen a permission by oversight.
  private func defaultRights(after earlier: [ClusterGrant]) throws -> [String] {
    guard Set(earlier.map { Set($0.rights) }).count > 1 else { return earlier.first?.rights ?? ["write"] }
    throw ToolError(.usage, "the grants of \(name) have different permissions", hint: "give --right")
  }

  private func write(_ grant: ClusterGrant, _ token: String, _ unheard: JSON) throws {
    let output = Output.standard()
    if change.options.json {
      var object = grant.object(of: name, change.options)
      (object["token"], object["unconfirmed"]) = (key == nil ? .string(token) : .null, unheard)
      try output.line(.object(object))
    } else if key == nil {
      try output.line(token)
    }
    try output.flush()
  }
}

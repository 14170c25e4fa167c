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
    commandName: "grant", abstract: "Grant a permission at all nodes, to a new token or a caller key.")

  @Argument(help: "The holder's name, shown in the audit log and as the author of uploads.")
  var name: String

  @Option(
    name: .customLong("right"),
    help: ArgumentHelp(
      "The permission: read, read:PREFIX, write, write:PREFIX or admin; repeatable. "
        + "Required for a new name; a known name keeps its permissions by default.",
      valueName: "right"))
  var rights: [String] = []

  @Option(help: ArgumentHelp("Grant the permission to this caller key, instead of creating a token.", valueName: "key"))
  var key: KeyArgument?

  @Option(
    name: .customLong("expires"),
    help: ArgumentHelp("Let the grant expire after this time, such as 90d.", valueName: "time"),
    transform: DurationArgument.age)
  var lifetime: DurationArgument?

  @OptionGroup var change: SettingChange

  var location: StoreLocation { change.location }
  var isDryRun: Bool { false }

  func validate() throws {
    if rights.contains(where: { RightsLine.grant($0) ?? ClusterGrant.limitedGrant($0) == nil }) {
      throw ValidationError("--right must be read, write, write:PREFIX or admin, or for a token also read:PREFIX")
    }
    if rights.contains(where: ClusterGrant.isPrefixRead),
      let wide = rights.first(where: { ClusterGrant.limitedGrant($0) == nil })
    {
      throw ValidationError(
        "--right \(wide) includes permission to read everything, so --right "
          + "read:PREFIX would not limit reading; give each --right a prefix")
    }
    try MakeTokenCommand.check(name: name)
    try Self.refuseCredential(as: name)
    if rights.joined().contains(where: "*,".contains) {
      throw ValidationError(
        "a prefix must be the literal beginning of names, such as team/, without "
          + "* or commas; repeat --right for several prefixes")
    }
    if name.first?.isWhitespace == true || name.last?.isWhitespace == true {
      throw ValidationError("the name must not begin or end with a space")
    }
    if lifetime?.milliseconds == 0 {
      throw ValidationError("--expires must be greater than 0; leave it out for a grant that never expires")
    }
  }

  /// Names go into the logs, which every reader sees.
  static func refuseCredential(as name: String) throws {
    if (try? KeyIdentifier.decode(name)) != nil {
      throw ValidationError(
        "expected the holder's name, not a key; to grant a permission to a key, pass the key with --key")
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
    var (grant, replaced, others) = (make(rights), [ClusterGrant](), [ClusterGrant]())
    let tickets = try change.append { node in
      let holder = try node.settings().holder(name)
      others = holder.grants.filter { $0.credential != grant.credential }
      replaced = holder.grants.filter { $0.credential == grant.credential }
      if rights.isEmpty { grant = make(try defaultRights(after: replaced.isEmpty ? others : replaced)) }
      if grant.isLimited { try requireEnforceableLimit(of: grant, at: node) }
      return try node.settings().restricting() + [holder.setting(others + [grant])]
    }
    try change.awaitSignatures(
      tickets.suffix(1),
      otherwise: key == nil
        ? "the grant is unusable, because its token is printed only if the grant is signed in "
          + "time; run this command again when a majority of the indexers is up"
        : "the grant takes effect once it is signed, unless you revoke it")
    let unheard = try change.awaitNodes(\.signed, warning: "these nodes have not confirmed the grant")
    do { try write(grant, token, unheard.json) } catch let error as ToolError where key == nil {
      throw ToolError(
        error.status, "the grant is in effect, but its token could not be printed and is lost: \(error.message)",
        hint: "run this command again for a new token; "
          + "\(here: RemainingAccess.revoking(name)) revokes all grants of this holder")
    }
    Messages.note(
      "granted \(grant.rights.joined(separator: ", ")) to \(name)"
        + (grant.expiry == nil ? "" : " until \(grant.expiryText)")
        + (key == nil ? "; the token is not shown again" : ""))
    if grant.isLimited, !grant.rights.contains(where: ClusterGrant.isPrefixRead) {
      Messages.note(
        "the token reads only the models that it may write, and works only with the hub API; "
          + "with --right read added, a token reads everything and works on all paths")
    }
    change.warn(ofPrefixes: PrefixCheck.prefixes(of: grant.rights))
    for old in replaced {
      Messages.note(
        "this replaces the key's grant of \(old.renewedRights.joined(separator: ", ")) "
          + (old.expiry == nil ? "without expiry" : "until \(old.expiryText)")
          + (old.expiry != nil && grant.expiry == nil ? "; the new one never expires" : ""))
    }
    if case let count = others.count(where: { !$0.isSuspended && !$0.hasExpired(at: now) }), count > 0 {
      Messages.note(
        "the holder \(name) still has \(counted(count, "earlier grant")) besides the new one. To replace a "
          + "holder's grants, first revoke them all, then make one grant with a --right for each permission"
      )
    }
    if grant.isLimited, others.contains(where: { !$0.isLimited && !$0.hasExpired(at: now) }) {
      Messages.warning("an earlier grant of \(name) still allows reading everything")
    }
    if !grant.isLimited, others.contains(where: { $0.isLimited && !$0.hasExpired(at: now) }) {
      Messages.warning("this grant allows reading everything, although another grant of \(name) is limited")
    }
  }

  /// Refuses a limit that would not keep the holder from the other models.
  private func requireEnforceableLimit(of grant: ClusterGrant, at node: RegistryNode) throws {
    let wider = (grant.rights.filter { !ClusterGrant.isPrefixRead($0) } + ["read"]).map { "--right \($0)" }
    let allowReading = "to let the holder read everything, give \(wider.joined(separator: " "))"
    guard key == nil else {
      throw ToolError(
        .usage,
        "a caller key cannot be limited to reading a prefix, because any key "
          + "that may connect can copy the whole database",
        hints: [allowReading, "to limit reading, leave out --key and use the token"])
    }
    guard try node.newestDefinition().isRegistry else {
      throw ToolError(
        .refused, "reading can be limited to a prefix only in a registry, and this database is not a registry",
        hint: allowReading)
    }
    guard try node.privacy().isPrivate else {
      throw ToolError(
        .refused, "reading cannot be limited to a prefix, because this registry is public",
        hints: [allowReading, "to limit reading, first run \(here: "registry-admin privacy private")"])
    }
  }

  /// The permissions of a grant without --right. A renewal must not change a permission by oversight.
  private func defaultRights(after earlier: [ClusterGrant]) throws -> [String] {
    guard let first = earlier.first else {
      throw ToolError(
        .usage, "\(name) has no grant to renew, so --right must say what to allow", hint: MakeTokenCommand.choices)
    }
    guard Set(earlier.map { Set($0.renewedRights) }).count == 1 else {
      throw ToolError(
        .usage, "cannot choose a default permission, because the existing grants of \(name) have different permissions",
        hint: "choose the permission with --right")
    }
    return first.renewedRights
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

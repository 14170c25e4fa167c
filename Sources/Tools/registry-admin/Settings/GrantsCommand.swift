import ArgumentParser
import ByteCoding
import Corestore
import JSON
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

struct GrantsCommand: AuditedCommand {
  static let configuration = CommandConfiguration(commandName: "grants", abstract: "List the grants of the cluster.")
  static let resumingHint =
    "review the list from \(here: "registry-admin grants"), revoke the grants that must not "
    + "become active again, then run \(here: "registry-admin grants --resume")"

  @Flag(name: .customLong("resume"), help: "Reactivate the grants that a restore has suspended.")
  var resumes = false

  @OptionGroup var change: SettingChange

  var location: StoreLocation { change.location }
  var isDryRun: Bool { !resumes }

  private enum State: String { case active, unsigned, suspended, expired }

  func perform() throws {
    try change.catchUp(isRequired: resumes)
    if resumes,
      case let tickets = try change.append({ try $0.settings().grants(suspended: false, for: $0.settings()) }),
      !tickets.isEmpty
    {
      try change.awaitSignatures(tickets, otherwise: "the grants take effect once the change is signed")
      _ = try change.awaitNodes(\.signed, warning: "these nodes have not confirmed the grants")
    }
    let (rows, output) = (try change.read(Self.rows), Output.standard())
    // The permissions alone do not tell what a grant with a prefix reads: up to 0.6.0, write:PREFIX read everything.
    let prefixes = PrefixCheck.prefixes(of: rows.flatMap(\.1.rights))
    var table = Table(
      layout: [.init("NAME"), .init("PERMISSION"), .init("EXPIRES"), .init("STATE"), .init("FOR", dropRank: 1)]
        + (prefixes.isEmpty ? [] : [.init("READS")]))
    for (name, grant, state) in rows {
      if change.options.json {
        var object = grant.object(of: name, change.options)
        object["state"] = .string(state.rawValue)
        try output.line(.object(object))
      } else {
        table.add(cells: [
          .init(name), .init(grant.rights.joined(separator: " ")), .time(grant.expiryText),
          .init(state.rawValue, tone: state == .active ? nil : .warning),
          grant.isOfToken ? "a token" : .key(change.options.text(grant.credential)),
          .init(grant.readingText),
        ])
      }
    }
    if !change.options.json, !rows.isEmpty { try table.write(to: output) }
    try output.flush()
    change.warn(ofPrefixes: prefixes)
    if rows.contains(where: \.1.isLimited), try change.read(KnownAccess.init).isPublic {
      Messages.warning("the registry is public, so anybody can read everything, despite the limits of these grants")
    }
    // A terminal gets the brief form, which is no promise to scripts.
    if prefixes.isEmpty, !rows.isEmpty, !change.options.json, output.briefWidth != nil {
      Messages.note("each of these grants allows reading the whole database")
    }
    if rows.isEmpty {
      Messages.note(
        "the cluster has no grants; permissions that a node gives through its "
          + "options or its --rights file are not listed here")
    }
    if rows.contains(where: { $0.2 == .suspended }) { Messages.hint(Self.resumingHint) }
  }

  private static func rows(_ node: RegistryNode) throws -> [(String, ClusterGrant, State)] {
    let now = SystemClock.milliseconds()
    return try node.settings().holders().flatMap { holder in
      let signed = try node.signedSettings().setting(holder.name)
      let holding = signed.removalCount == holder.removalCount ? signed.grants : []
      return holding.map {
        (holder.holderName, $0, $0.hasExpired(at: now) ? .expired : $0.isSuspended ? .suspended : .active)
      }
        + holder.grants.filter { !holding.contains($0) }.map { (holder.holderName, $0, State.unsigned) }
    }
  }
}

extension ClusterGrant {
  var expiryText: String { expiry.map { Self.text(ofExpiry: $0) } ?? "never" }

  /// What the grant allows reading. Nodes ignore a limited grant that an earlier release has given to a key.
  fileprivate var readingText: String {
    guard isLimited else { return "everything" }
    return isOfToken ? "its prefixes" : "nothing"
  }

  func object(of name: String, _ options: OutputOptions) -> JSONObject {
    JSONObject([
      ("name", .string(name)), ("rights", .array(rights.map { .string($0) })),
      ("key", isOfToken ? .null : .string(options.text(credential))),
      ("expires", expiry.map { .string(timeText(milliseconds: $0)) } ?? .null),
      ("readsEverything", .bool(!isLimited)),
    ])
  }
}

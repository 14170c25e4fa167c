import ArgumentParser
import ByteCoding
import JSON
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

struct RevokeCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "revoke", abstract: "Revoke all grants of a holder at all nodes; needs no majority of indexers.")

  @Argument(help: "The holder's name, as `registry-admin grants` lists it.")
  var name: String

  @Flag(name: .customLong("force"), help: "Revoke even if a JavaScript member may get in by one of these grants.")
  var isForced = false

  @OptionGroup var change: SettingChange

  var location: StoreLocation { change.location }
  var isDryRun: Bool { false }

  func validate() throws {
    try MakeTokenCommand.check(name: name)
    try GrantCommand.refuseCredential(as: name)
  }

  func perform() throws {
    try change.catchUp(isRequired: false)
    var (grants, wasGranted, otherNames) = ([ClusterGrant](), false, [String]())
    let live = LiveStatus.ask(directory: try location.resolve().path).status
    // An unknown name is revoked, too, since its grant may still be on the way from another node.
    try change.append { node in
      let holder = try node.settings().holder(name)
      if !isForced {
        try MemberAdmission(node: node, nodes: KnownNodes(node, live), options: change.options)
          .requireNoMember(among: holder.grants.filter { !$0.isOfToken }.map(\.credential))
      }
      let keys = Set(holder.grants.map(\.credential))
      otherNames = try node.settings().holders()
        .filter { $0 != holder && $0.grants.contains { keys.contains($0.credential) } }.map(\.holderName)
      (grants, wasGranted) = (holder.grants, !holder.value.isEmpty)
      // The empty list marks a name that was in use. So a repeated revocation succeeds, and a repeated typo does not.
      return [holder.operation(.remove, wasGranted ? [0] : [])]
    }
    let unheard = try change.awaitNodes(
      \.newest,
      warning: "these nodes have not confirmed the revocation, and may still admit \(name) until they receive it")
    let output = Output.standard()
    if change.options.json {
      try output.line(["name": .string(name), "revoked": .integer(Int64(grants.count)), "unconfirmed": unheard.json])
    } else if wasGranted {
      try output.line(
        SafeText.line(
          (grants.isEmpty ? "\(name) is already revoked" : "revoked \(counted(grants.count, "grant")) of \(name)")
            + (unheard.names.isEmpty ? "" : "; not confirmed by \(unheard.names)")))
    }
    try output.flush()
    guard wasGranted else {
      throw ToolError(
        .negative,
        "this node knows of no grant for the holder \(name); the revocation is recorded "
          + "anyway, in case such a grant is still on its way from another node",
        hint:
          "\(here: "registry-admin grants") lists the holders; permissions that a node gives "
          + "through its options or its --rights file must be removed at that node"
      )
    }
    if !otherNames.isEmpty {
      Messages.warning("the same key still has grants under other names: \(otherNames.joined(separator: ", "))")
    }
    guard unheard.isEveryNode else { return }
    throw ToolError(
      .temporary, "the revocation is stored, but no running node is known to have received it",
      hint: "run this command at a member that is up, or start this node")
  }
}

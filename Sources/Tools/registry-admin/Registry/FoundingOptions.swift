import ArgumentParser
import Autobase
import Corestore
import Glibc
import NodeToolKit
import RegistryNode
import ToolKit

/// What a new store is to hold; by default a new registry.
struct FoundingOptions: ParsableArguments {
  @Option(
    name: [.short, .customLong("base"), .long],
    help: ArgumentHelp("Join the database with this base key, instead of creating one.", valueName: "key"))
  var bootstrap: KeyArgument?

  @Option(help: ArgumentHelp("Join with an invitation from `registry-admin invite`.", valueName: "invitation"))
  var join: String?

  @Option(help: ArgumentHelp("Join with the invitation in this file.", valueName: "file"), completion: .file())
  var joinFile: String?

  @OptionGroup var cluster: ClusterOptions

  @Flag(name: .customLong("public"), help: "Create a database that everybody can read, instead of a private one.")
  var isPublic = false

  @Flag(name: .customLong("private"), help: "Make the database private, even if it already exists.")
  var isPrivate = false

  @Option(
    help: ArgumentHelp(
      "Trust the signed state that this system key identifies, instead of "
        + "trusting the node that created the database.", valueName: "key"))
  var system: KeyArgument?

  @Option(help: ArgumentHelp("Create a database of your own from this schema file.", valueName: "file"))
  var schema: String?

  @Flag(
    name: .customLong("no-create"),
    help: "Never create a database. With an empty store, the node must join a cluster, or the command fails.")
  var forbidsCreation = false

  @Flag(
    name: .customLong("needs-init"),
    help: "Like --no-create, except that the nodes of --cluster may still create their database.")
  var needsInit = false

  var neverCreates: Bool { forbidsCreation || needsInit && !cluster.isGiven }

  func validate() throws {
    if isPublic, isPrivate { throw ValidationError("only one of --public and --private can be given") }
    let given = [("--join", join != nil), ("--join-file", joinFile != nil), ("--cluster", cluster.isGiven)].filter(\.1)
    // All nodes of a cluster have the same options, and one of them creates the database.
    let others = [("--base", bootstrap != nil), ("--schema", schema != nil && !cluster.isGiven)].filter(\.1)
    guard !given.isEmpty, case let all = given + others, all.count > 1 else { return }
    throw ValidationError("only one of \(all[0].0) and \(all[1].0) can be given")
  }

  /// Refuses to create a private database for a node whose options expect strangers. Every node of `--cluster` is refused,
  /// since the node that creates the database is chosen only later, and the other nodes would wait for that node forever.
  ///
  /// - Parameter option: the node's first option that is meant for strangers, if any.
  func checkCreation(forNodeWith option: String?) throws(ToolError) {
    guard let option, !isPublic, !neverCreates else { return }
    throw ToolError(
      .usage, "\(option) cannot be used to create a private database, which admits no strangers",
      hints: [
        "add --public to create a database that everybody can read",
        "or leave out \(option), and give each caller a permission with `registry-admin grant`",
      ] + (cluster.isGiven ? ["or add --no-create, if this node is to join a cluster that already has a database"] : [])
    )
  }

  /// The same, unless the store has a database, or has lost a database that its peers will send back.
  func checkCreation(in store: Corestore, forNodeWith option: String?) throws {
    if try !RegistryNode.hasRegistry(store), try !store.hasEarlierPrimaryKey() {
      try checkCreation(forNodeWith: option)
    }
  }

  var isInvited: Bool { join != nil || joinFile != nil }
  var joinOption: String { joinFile == nil ? "--join" : "--join-file" }

  /// - Parameter existing: opens the node of the store, if there is one. The file of an invitation that it has used may
  ///   be gone.
  func invitation(existing: () throws -> RegistryNode?) throws -> Invitation? {
    var token = join
    if let joinFile {
      if joinFile != "-", access(joinFile, F_OK) != 0, case let code = errno, let node = try existing() {
        if (try? node.joined()) != nil { return nil }
        if node.base.info.members > 0 {
          throw ToolError.system("cannot open \(joinFile)", code, hint: Invitation.needlessHint(joinOption))
        }
      }
      var reader = try RecordReader(path: joinFile, framing: .text)
      token = String(decoding: try reader.next() ?? [], as: UTF8.self)
    }
    guard let token else { return nil }
    do { return try Invitation(token: token) } catch {
      throw ToolError(
        error == .tooNew ? .incompatible : .usage, "\(joinFile ?? "--join"): \(error)",
        hint: "copy the whole text that `registry-admin invite` printed on a member"
          + (joinFile == nil ? "; to read the invitation from a file, use --join-file" : ""))
    }
  }
}

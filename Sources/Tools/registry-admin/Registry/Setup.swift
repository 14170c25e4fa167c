import Autobase
import Corestore
import Glibc
import JSON
import NodeServer
import NodeToolKit
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit
import TransportToolKit

/// Creates the store and the registry or database if they are missing, and prints the node's keys.
struct Setup {
  /// The command that needs the store. `start` prints a shorter report of its own.
  enum Purpose { case initialize, run, start }

  var location: StoreLocation
  var options: OutputOptions
  var founding: FoundingOptions
  var listen: [ListenAddress]
  /// The first option of the node that is meant for strangers, if any.
  var optionForStrangers: String?
  var purpose = Purpose.initialize
  /// The start that needs the store, if any.
  var attempt: StartAttempt?

  /// Leaves nothing open, since `run` then replaces this process with another program.
  func perform() throws {
    let invitation = try founding.invitation { try unlessAbsent { try RegistryNode(location.open(isReadOnly: true)) } }
    var bootstrap = founding.bootstrap?.key ?? invitation?.registry
    guard bootstrap == nil || founding.schema == nil else {
      throw ToolError(
        .usage,
        "--schema creates a new database, so it cannot be combined with joining one through --base or an invitation",
        hint: "to join, leave out --schema: the node gets the schema from its peers")
    }
    let checkpoint = founding.system?.key
    if checkpoint != nil, bootstrap == nil, try !location.hasDatabase() {
      throw ToolError(.usage, "--system requires --base, unless the store already has a database")
    }
    let setup = try NodeSetup(founding.schema.map(DescriptionFile.read))
    let cluster = try founding.cluster.read()
    let needsDatabase = founding.neverCreates && bootstrap == nil && cluster == nil
    let folder = try location.resolve().path
    let isEmpty = ["/store.db", "/secrets/seed"].allSatisfy { access(folder + $0, F_OK) != 0 && errno == ENOENT }
    if needsDatabase, isEmpty { throw noDatabase(in: folder) }
    // A creation that is refused leaves no store behind.
    if isEmpty, bootstrap == nil { try founding.checkCreation(forNodeWith: optionForStrangers) }
    let store = try openStore()
    let isNew = try !RegistryNode.hasRegistry(store)
    // A store that has kept its secrets creates nothing: the node waits for its peers to send the database back.
    if needsDatabase, isNew, try !store.hasEarlierPrimaryKey() { throw noDatabase(in: folder) }
    if isNew, purpose != .initialize { try refuseToHideCopy(in: store) }
    if bootstrap == nil { try founding.checkCreation(in: store, forNodeWith: optionForStrangers) }
    let found = try database(of: cluster, for: store)
    bootstrap = found?.registry ?? bootstrap
    // A new database has no second history of any log.
    if try RegistryNode.baseKey(in: store) == nil { _ = RefusedClone(directory: try location.resolve().path).forget() }
    let node: RegistryNode
    do {
      node = try .forTool(
        store, bootstrap: bootstrap, founding: setup.founding, privacy: founding.isPublic ? .public : .private,
        waitsForPrograms: false)
    } catch RegistryNodeError.otherRegistry(let expected, let found) where invitation != nil {
      var error = RegistryNodeError.otherRegistry(expected: expected, found: found).toolError
      error.hints = [Invitation.needlessHint(founding.joinOption), "to join, choose another folder with --store"]
      throw error
    }
    try invitation?.join(node, option: founding.joinOption)
    try found.map(node.remember)
    let schema = try KnownSchema(node)
    let keys = try Keys(node)
    if let checkpoint, [keys.base, keys.view, keys.local, keys.server].contains(checkpoint) {
      throw ToolError(
        .usage, "--system must be the key of the system log, but a different kind of key was given",
        hint: "`registry-admin key system` on a member prints the right key")
    }
    if let checkpoint, try node.cannotReach(checkpoint: checkpoint) {
      throw ToolError(
        .refused,
        "this node cannot join the cluster whose key was given to --system, because the node has "
          + "already started a separate cluster, with itself as the only member",
        hint: Invitation.needlessHint("--system"))
    }
    try compare(setup, with: schema.definition)
    // Privacy spreads to all members, so it comes after all refusals.
    if founding.isPrivate { try node.adopt(node.privacy().turned(private: true)) }
    let standing = try Standing(node)
    try checkpoint.map(node.base.setCheckpoint)
    let path = try Self.absolute(location.resolve().path)
    let isPlain = keys.local.flatMap { try? node.isPlainWriter($0) } ?? false
    let isPending = node.base.info.members == 0 || node.base.info.pendingIndexers.contains { $0 == keys.local }
    let isInvited = try (cluster != nil || node.joined() != nil) && isPending && !node.base.isRecovering
    let output = Output.standard()
    if options.json {
      try output.line(.object(Self.members(keys, standing, storage: path, options)))
    } else if purpose != .start {
      if let bootstrap { try output.line("using bootstrap \(options.text(bootstrap))") }
      try output.line("Using storage: \(path)")
      if let own = schema.own { try output.line("Schema: \(own.title)") }
      try output.line("Access: \(standing.access.text)")
      try output.line(
        isInvited
          ? (cluster == nil ? "My invitation was accepted. " : "") + "I will become a member once I am started."
          : Self.role(of: node, isPlain: isPlain)
      )
      try keys.write(to: output, options)
    }
    try output.flush()
    if isNew, purpose == .run, keys.local == keys.base, !node.base.isRecovering {
      Reporter(isVerbose: false, isJSON: options.json).notice(
        "created a new \(schema.noun) in \(path)", event: "created")
    }
    if let file = founding.schema, let own = schema.own, own.name == Definition.registry.name, !own.isRegistry {
      Messages.warning(
        "this database is not a registry and cannot hold models, although the "
          + "schema file \(file) uses the namespace \(own.name)")
      Messages.hint(
        "to get a registry with your own collections, first create a registry in another store, without "
          + "--schema; then run `registry-admin schema set \(SafeText.word(file))` on that store")
    }
    schema.own?.warnOfMissingPrograms(in: path)
    if founding.isPublic { standing.access.warnOfIgnoredPublic() }
    if purpose != .start { standing.access.warnIfUnchosen() }
    if node.awaitsPrivacy {
      if node.base.info.members > 0 {
        Messages.hint(
          "if no member can be reached, and the database is public, \(here: "registry-admin privacy public") opens this node"
        )
      }
    } else if node.isPrivacyUnknown {
      Messages.warning(
        "the node refuses unknown peers as a precaution, because its registry may be private: the "
          + "store's secrets do not record which registry it is, or whether it is private")
      if keys.local == keys.base {
        Messages.hint(
          "if this node originally joined a registry that another node created, delete the newly created file "
            + "store.db, and run \(here: "registry-admin init --base KEY") with that registry's base key"
        )
      }
      Messages.hint(
        "start the node with --peer, so that it learns from a member whether the "
          + "registry is private. If no member answers, wait until the node accepts writes "
          + "again, and run \(here: "registry-admin privacy public")"
      )
    }
    guard !options.json else { return }
    if node.base.isRecovering {
      if purpose == .start { return Messages.hint(NodeWait.recoveryAdvice) }
      Messages.hint(
        "start the node, and let its peers connect; \(here: "registry-admin status") shows what it waits for")
      return Messages.hint(NodeWait.recoveryAdvice)
    }
    // The founder of the registry is a writer already.
    if !node.base.isIndexer, !isPlain, !isInvited, keys.local != keys.base,
      let command = try node.admission(options.text)
    {
      Messages.hint("to make this node a member, run this on an indexer: `\(command)`")
    }
  }

  private func openStore() throws -> Corestore {
    if let attempt { return try attempt.openStore() }
    // A start leaves the wait for a cluster to `run`, and takes the store back only if that wait has left it empty.
    let waitsForCluster = purpose == .run && founding.cluster.isGiven
    return try waitsForCluster ? location.open(create: true) : TentativeStore.claim(location)
  }

  private func noDatabase(in folder: String) -> ToolError {
    let option = founding.forbidsCreation ? "--no-create" : "--needs-init"
    return ToolError(
      .refused, "\(folder) has no database, and \(option) forbids creating one",
      hints: [
        "if the store is on another disk, mount that disk",
        "to join a cluster, pass --join with an invitation that `registry-admin invite` prints on a member",
        "if no member is left, `registry-admin restore --new-cluster` starts over from a backup",
        "\(here: "registry-admin init") creates a new, empty database",
      ])
  }

  /// Tools read a view that `hdb-view apply` has made only while its store has no database.
  private func refuseToHideCopy(in store: Corestore) throws {
    guard try store.has(name: RegistryView.name) else { return }
    throw ToolError(
      .refused,
      "refusing to create a database in this store, because it would hide the "
        + "copy of records that `hdb-view apply` has made there",
      hints: [
        "to run a node, choose another folder with --store; add --base or --join if "
          + "the node should fetch the records from an existing cluster",
        "\(here: "registry-admin init") creates a database here anyway",
      ])
  }

  /// With an empty store, waits for the cluster.
  ///
  /// - Returns: the database to join, if any.
  private func database(of cluster: NamedCluster?, for store: Corestore) throws -> Invitation? {
    let directory = try location.resolve().path
    let holder = NodeLock.holder(directory: directory)
    guard try !RegistryNode.hasRegistry(store) else { return nil }
    if let holder {
      throw ToolError(
        .refused, "the store is in use by process \(holder), which is waiting for the other nodes of its cluster",
        hint: "the output of that process says what it is waiting for"
      )
    }
    guard let cluster else { return nil }
    return try withExtendedLifetime(NodeLock(directory: directory)) {
      try ClusterFormation(cluster, mayCreate: !founding.neverCreates)
        .wait(listeningAt: cluster.listenAddresses(listen), Reporter(isVerbose: false, isJSON: options.json))
    }
  }

  private static func role(of node: RegistryNode, isPlain: Bool) -> String {
    if node.base.isRecovering {
      return "I have lost my database, which may have held writes of my own. I "
        + "am waiting for my peers to send back my log."
    }
    if node.base.isIndexer { return "I am an indexer in the autobase." }
    return isPlain
      ? "I am a writer without a vote." : "I am not yet an indexer in the autobase. Add my local key as a writer."
  }

  /// Says what the store holds, if that is something else than the description says.
  private func compare(_ setup: NodeSetup, with found: Definition?) throws {
    let file = founding.schema ?? ""
    if found == nil, setup.founding != nil, !founding.cluster.isGiven {
      Messages.warning(
        "the schema file \(file) is ignored: the store belongs to an existing "
          + "database, and the node gets the schema from its peers")
    }
    do {
      guard let found, try setup.compare(with: found) == .earlier else { return }
      Messages.note(
        "the schema file \(file) is ignored, because the database already has a later version of that "
          + "schema; \(here: "registry-admin schema show") prints the current version")
    } catch let mismatch {
      let held = mismatch.found.isRegistry ? "a registry" : "the database \(mismatch.found.name)"
      let elsewhere = "for a new database, name another folder with --store"
      if mismatch.isOtherDatabase {
        throw ToolError(
          .refused, "the store holds \(held), but the schema file \(file) describes a different database",
          hint: elsewhere)
      }
      throw ToolError(
        .refused, "the store holds \(held), whose schema differs from the schema in the file \(file)",
        hints: [
          "to change the schema, run "
            + "\(here: "registry-admin schema set \(SafeText.word(file))"); to keep the schema, leave out --schema",
          elsewhere,
        ])
    }
  }

  /// Which database a node has, and its role there.
  struct Standing {
    let isIndexer: Bool
    let isRecovering: Bool
    let schema: KnownSchema
    let access: KnownAccess

    init(_ node: RegistryNode) throws {
      (isIndexer, isRecovering, schema) = (node.base.isIndexer, node.base.isRecovering, try KnownSchema(node))
      access = try KnownAccess(node)
    }
  }

  /// The JSON members for a created store. Without a registry, only the path is known.
  static func members(_ keys: Keys?, _ standing: Standing?, storage: String, _ options: OutputOptions) -> JSONObject {
    var object =
      keys?.object(options)
      ?? JSONObject(["localKey", "baseKey", "viewKey", "systemKey", "rpcKey"].map { ($0, JSON.null) })
    object["storage"] = .string(storage)
    object["isIndexer"] = standing.map { .bool($0.isIndexer) } ?? .null
    object["isRecovering"] = standing.map { .bool($0.isRecovering) } ?? .null
    object["private"] = standing?.access.json ?? .null
    object["schema"] = standing?.schema.json ?? .null
    return object
  }

  /// The absolute path without links; `path` itself when the system cannot resolve it.
  static func absolute(_ path: String) -> String { Folder.resolved(path) ?? path }
}

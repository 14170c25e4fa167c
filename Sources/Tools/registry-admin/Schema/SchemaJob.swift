import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import NodeAdmin
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// Carries out `schema set`, `add` or `drop` at a store, and tells the operator.
struct SchemaJob {
  struct Options: ParsableArguments {
    @OptionGroup var location: StoreLocation

    @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
    var isDryRun = false

    @Flag(help: "Print stable JSON, one object per line.")
    var json = false

    @Flag(
      name: .customLong("force"),
      help:
        """
        Proceed even if members lack a program that the schema needs. Drop a \
        collection even if a member is silent, or programs or writes may still \
        use it. Add a table even if its header looks like data.
        """)
    var isForced = false

    @Flag(
      name: .customLong("progress"),
      help: "Show the progress of building indexes even if standard error is not a terminal.")
    var showsProgress = false

    @Option(help: ArgumentHelp("How long to wait for each signature (default: 60s).", valueName: "time"))
    var timeout: DurationArgument?
  }

  let command: Options
  let directory: String
  /// How long the indexers may take for each step.
  let milliseconds: Int64

  private static let adding =
    "\(here: "registry-admin schema add FILE") adds a collection to the "
    + "existing schema, from a table or a schema file"

  private struct Plan {
    var change: SchemaChange
    var additions: [Addition] = []
    /// The collections that have, or may get, an incomplete index.
    var incomplete: [String] = []
    var shortage: ProgramShortage?

    var definition: Definition { change.definition }
    var isNew: Bool { change.operation != nil }
  }

  init(_ options: Options) throws {
    milliseconds = try Settings.timeoutMilliseconds(options.timeout, default: 60_000)
    (command, directory) = (options, try options.location.resolve().path)
  }

  /// - Parameter describe: gets the present definition, and returns the whole new description.
  func perform(_ describe: @escaping (Definition) throws -> Description) throws {
    try Self.explainingMissingBlocks { try change(describe) }
  }

  static func explainingMissingBlocks(_ body: () throws -> Void) throws {
    do { try body() } catch LogError.blockNotAvailable {
      throw ToolError(
        .temporary, "the node does not have all blocks of the database yet",
        hint: "wait until the node has fetched them and run this command again, or run the command at another member")
    }
  }

  private func change(_ describe: @escaping (Definition) throws -> Description) throws {
    let store = try command.location.openNode(isReadOnly: command.isDryRun)
    try command.location.catchUp(LiveStatus.ask(directory: directory).status)
    func begin() throws -> (RegistryNode, Plan) {
      let node = try RegistryNode.existing(in: store)
      return (node, try start(describe(node.newestDefinition()), node))
    }
    // One transaction from the checks to the commit, so that no other process changes the schema in between.
    var (node, plan) = try command.isDryRun ? store.read { try begin() } : store.write { try begin() }
    // The node may not have heard yet of a file that was copied a moment ago.
    if isHeldUp(plan) {
      try StoreSchemaHost(node, directory: directory).run { [change = plan.change] in
        try await change.awaitPrograms(on: $0, timeout: .milliseconds(ProgramShortage.lagMilliseconds))
      }
      (node, plan) = try command.isDryRun ? store.read { try begin() } : store.write { try begin() }
    }
    try plan.shortage.map { try tell($0, of: plan.definition, KnownNodes(node, nil)) }
    if !command.json {
      let output = Output.standard()
      for addition in plan.additions { try output.line(addition.text) }
      try output.flush()
    }
    plan.definition.warnOfMissingPrograms(in: directory, hasPeers: node.base.info.members > 1)
    guard !command.isDryRun else { return try report(plan, steps: 0) }
    try report(plan, steps: finish(plan.change, node))
  }

  private func start(_ description: Description, _ node: RegistryNode) throws -> Plan {
    let present = try node.newestDefinition()
    guard !present.isRegistry || description.namespace == present.name else {
      throw ToolError(
        .refused, "the schema must have the namespace \"registry\", because the database in this store is a registry",
        hints: [
          "\(here: "registry-admin schema show") prints a schema to begin with; \(Self.adding)",
          "`registry-admin init --schema FILE` creates a database of your own, in another store",
        ])
    }
    var plan: Plan
    do { plan = Plan(change: try SchemaChange(description, after: present)) } catch let error as DescriptionError
      where error.kind == .incompatible && description.namespace != present.name
    {
      throw DescriptionError(error.kind, error.description, hints: [Self.adding])
    } catch let error as DescriptionError where error.kind == .incompatible && present.isChanged {
      let hint =
        "your file may be out of date, if another node has changed the schema; "
        + "\(here: "registry-admin schema show") prints the current schema (version \(present.version))"
      throw DescriptionError(error.kind, error.description, hints: error.hints + [hint])
    }
    if let operation = plan.change.operation {
      guard try node.isWriter() else { throw Recovery.unwritable(node) }
      // A member that is too old matters more than a missing program.
      _ = try FeatureGate(node).admit(operation)
      plan.additions = Addition.all(in: plan.definition, after: present)
      plan.shortage = try ProgramShortage(plan.definition, at: node)
      if !command.isDryRun, !isHeldUp(plan) {
        try WriteBatch.commit([operation], at: node)
        plan.change.ticket = node.base.local.map { Ticket(writer: $0.key, length: $0.length) }
      }
    }
    plan.incomplete = try node.records.incompleteCollections().map(\.name)
    return plan
  }

  private func isHeldUp(_ plan: Plan) -> Bool { !command.isForced && plan.shortage?.lacking.isEmpty == false }

  private func tell(_ shortage: ProgramShortage, of definition: Definition, _ nodes: KnownNodes) throws {
    func name(_ key: Fixed32) -> String { nodes.beside(KeyIdentifier.encode(key)) }
    for key in shortage.untold {
      Messages.warning(
        "\(name(key)) does not report which programs it has: make sure that "
          + "it has the new programs before they are called")
    }
    guard !shortage.lacking.isEmpty else { return }
    let text =
      "the schema adds a program that not all members have, and a member stops if it must run a "
      + "program that it lacks. As far as this node knows, \(shortage.text(name))"
    guard !command.isForced else { return Messages.warning(text) }
    let lacked = definition.programs.filter { one in shortage.lacking.contains { $0.names.contains(one.fileName) } }
    let pins = Set(lacked.compactMap { one in one.pin.map { "\(one.fileName)=\(Hex.encode($0.bytes))" } }).sorted()
    throw ToolError(
      .refused, text,
      hints: [
        lacked.allSatisfy { $0.pin != nil }
          ? "once one member has the program, run this at the other members: "
            + "registry-admin fetch-programs \(pins.joined(separator: " "))"
          : "at each member that lacks the program, copy the executable into the store's folder \"programs\"; "
            + "or add the program's hash to the schema, and use \(ProgramRequest.command)",
        "only running members can report their programs to this node; --force skips this check",
      ])
  }

  /// - Returns: the number of `reindex` operations that it appended.
  func finish(_ change: SchemaChange, _ node: RegistryNode) throws -> Int {
    let host = StoreSchemaHost(
      node, directory: directory, showsProgress: command.showsProgress, isDrop: change.droppedName != nil)
    switch try host.run({ [milliseconds] in try await change.finish(on: $0, timeout: .milliseconds(milliseconds)) }) {
    case .done: return host.reindexCount
    case .lost:
      if let ticket = change.ticket, try node.records.refusal(of: ticket)?.code == .conditionFailed {
        throw SchemaDropCommand.changed
      }
      throw ToolError(
        .refused, "your change of the schema had no effect, because a competing change was applied first",
        hint: "\(here: "registry-admin schema show") prints the current schema"
          + (change.droppedName != nil ? "" : ": add your changes to it, and set it again"))
    case .unsigned(let text):
      throw ToolError(
        .temporary, text,
        hints: [
          NodeLock.holder(directory: directory) != nil
            ? try KnownNodes(node, nil).beside("the change is waiting for \(node.base.status().wait)")
            : "no node runs on this store, so the other nodes will not learn of the change: start the node",
          // The same command could drop a later collection of that name.
          change.droppedName.map {
            "the request to drop the collection stays recorded. Once it is signed, run "
              + "\(here: "registry-admin schema drop \($0)") to complete the drop; that command fails if the "
              + "request had no effect"
          }
            ?? "afterwards, run this command again: it reports whether the "
            + "change took effect, and builds any new indexes",
        ])
    }
  }

  private func report(_ plan: Plan, steps: Int) throws {
    let (output, title) = (Output.standard(), plan.definition.title)
    if command.json {
      try output.line([
        "name": .string(plan.definition.name), "version": .integer(Int64(plan.definition.version)),
        "added": .array(plan.additions.map(\.json)), "appended": .bool(plan.change.ticket != nil),
        "steps": .integer(Int64(steps)), "dryRun": .bool(command.isDryRun),
      ])
    } else if command.isDryRun {
      try output.line(plan.isNew ? "would set the schema \(title)" : "The schema \(title), is already up to date.")
      if !plan.incomplete.isEmpty {
        try output.line("would fill the new indexes of \(plan.incomplete.joined(separator: ", "))")
      }
    } else {
      try output.line("The schema \(title), \(plan.isNew ? "" : "is already up to date, and ")is signed.")
      if steps > 0 { try output.line("All indexes are complete, after \(counted(steps, "step")).") }
    }
    try output.flush()
  }
}

import Autobase
import Corestore
import JSON
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// Changes the schema of a database: appends `set-schema`, waits until it is signed, and fills the new indexes.
///
/// It keeps no state of its own. The view tells what remains to do, so any writer can go on after an interruption.
struct SchemaChange {
  let command: SchemaCommand.Change
  let directory: String
  /// How long the indexers may take for each step.
  let milliseconds: Int64

  private struct Plan {
    let definition: Definition
    var additions: [Addition] = []
    /// Whether the database does not have the definition yet.
    var isNew = false
    var ticket: Ticket?
    /// The collections that have, or may get, an incomplete index.
    var incomplete: [String] = []
  }

  func perform(_ description: Description) throws {
    let store = try command.location.openNode(isReadOnly: command.isDryRun)
    func begin() throws -> (RegistryNode, Plan) {
      let node = try RegistryNode.existing(in: store)
      return (node, try start(description, node))
    }
    // One transaction from the checks to the commit, so that no other process changes the schema in between.
    let (node, plan) = try command.isDryRun ? store.read { try begin() } : store.write { try begin() }
    if !command.json {
      let output = Output.standard()
      for addition in plan.additions { try output.line("new \(addition.kind) \(SafeText.line(addition.name))") }
      try output.flush()
    }
    plan.definition.warnOfMissingPrograms(in: directory)
    guard !command.isDryRun else { return try report(plan, steps: 0) }
    try awaitSignature(plan, node)
    try report(plan, steps: fillIndexes(node))
  }

  private func start(_ description: Description, _ node: RegistryNode) throws -> Plan {
    let present = try node.ownDefinition(refusal: "the schema of a registry cannot be changed")
    let next: Definition
    do { next = try Definition(description, after: present) } catch let error as DescriptionError
      where error.kind == .incompatible && present.version > 1
    {
      let hint =
        "another node may have changed the schema: `registry-admin schema show` prints version \(present.version)"
      throw DescriptionError(error.kind, error.description, hints: error.hints + [hint])
    }
    var plan = Plan(definition: present)
    if !next.meansTheSame(as: present) {
      try next.requireCallable(after: present)
      guard try node.isWriter() else { throw Recovery.unwritable(node) }
      let operation = try OperationGate(node).admit(.setSchema(parent: present.hash, text: next.text))
      plan = Plan(definition: next, additions: Addition.all(in: next, after: present), isNew: true)
      if !command.isDryRun {
        plan.ticket = try node.localKey.map { Ticket(writer: $0, length: try node.append([operation])) }
      }
    }
    plan.incomplete = try node.records.incompleteCollections().map(\.name)
    return plan
  }

  /// - Throws: when another definition has become the one of this version.
  private func awaitSignature(_ plan: Plan, _ node: RegistryNode) throws {
    let ours = plan.definition
    try wait(node, for: "version \(ours.version) of the schema is recorded") {
      if try node.definition().version >= ours.version { return true }
      // It may have lost together with the definition before it.
      guard let ticket = plan.ticket else { return false }
      return try node.records.at(node.base.view(RegistryView.name).signedLength)?.refusal(of: ticket) != nil
    }
    let hasLost = try node.store.read {
      try node.base.refresh()
      // Several operators may set the same description at once.
      guard try !node.definition().meansTheSame(as: ours) else { return false }
      return try plan.ticket.map { try node.records.refusal(of: $0) != nil } ?? true
    }
    guard hasLost else { return }
    throw ToolError(
      .refused, "another change of the schema came first, so this one has no effect",
      hint: "`registry-admin schema show` prints the present description: add your changes to it, and set it again")
  }

  /// - Returns: the number of `reindex` operations that it appended.
  private func fillIndexes(_ node: RegistryNode) throws -> Int {
    var progress = Progress("filling indexes, step", always: command.showsProgress)
    var steps = 0
    while true {
      // Each step is signed before the next one, so that other writes get their turn, and no reordering repeats many.
      var (length, isComplete) = (UInt64.max, false)
      try wait(node, for: "the newest step of filling the indexes is recorded") {
        let view = try node.base.view(RegistryView.name)
        length = min(length, view.length)
        isComplete = try node.records.incompleteCollections().isEmpty
        guard isComplete else { return view.signedLength >= length }
        return try node.records.at(view.signedLength)?.incompleteCollections().isEmpty ?? false
      }
      if isComplete { return steps }
      guard node.base.isWritable else { throw Recovery.unwritable(node) }
      try node.append([OperationGate(node).admit(.reindex)])
      steps += 1
      progress.advance()
    }
  }

  private func wait(_ node: RegistryNode, for subject: String, until isDone: () throws -> Bool) throws {
    var patience = Patience(directory: directory, milliseconds: milliseconds)
    func look() throws -> Bool {
      try node.store.read {
        try node.base.refresh()
        return try isDone()
      }
    }
    while try !look() {
      let isRunning = NodeLock.holder(directory: directory) != nil
      if isRunning, patience.wait() { continue }
      throw ToolError(
        .temporary, "\(subject), but not signed yet",
        hints: [
          isRunning
            ? try KnownNodes(node, nil).beside("it waits for \(node.base.status().wait)")
            : "no node runs on this store, so the others do not hear of it: start it",
          "then run this command again: it tells whether the change holds, and fills new indexes",
        ])
    }
  }

  private func report(_ plan: Plan, steps: Int) throws {
    let (output, title) = (Output.standard(), plan.definition.title)
    if command.json {
      try output.line([
        "name": .string(plan.definition.name), "version": .integer(Int64(plan.definition.version)),
        "added": .array(plan.additions.map(\.json)), "appended": .bool(plan.ticket != nil),
        "steps": .integer(Int64(steps)), "dryRun": .bool(command.isDryRun),
      ])
    } else if command.isDryRun {
      try output.line(plan.isNew ? "would set the schema \(title)" : "The schema \(title), has all of that.")
      if !plan.incomplete.isEmpty {
        try output.line("would fill the new indexes of \(plan.incomplete.joined(separator: ", "))")
      }
    } else {
      try output.line("The schema \(title), \(plan.isNew ? "" : "has all of that, and ")is signed.")
      if steps > 0 { try output.line("All indexes are complete, after \(counted(steps, "step")).") }
    }
    try output.flush()
  }
}

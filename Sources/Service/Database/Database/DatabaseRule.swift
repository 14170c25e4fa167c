import Autobase
import CompactEncoding
package import Definitions
import HyperDB
import Hyperbee
import IndexEncoder

/// The rule that turns ordered operations into the view of any database (docs/reference/formats/databases.md).
///
/// Its result depends only on the operations before, so that all members compute the same view. What makes no sense is
/// ignored: an error would stop every member, since all of them apply the same bytes.
package struct DatabaseRule {
  /// The log entry of an operation.
  package struct Origin {
    package let ticket: Ticket
    /// Whether it is the first entry of the founder.
    package let isFirst: Bool

    package init(_ ticket: Ticket, isFirst: Bool) { (self.ticket, self.isFirst) = (ticket, isFirst) }
  }

  package enum Outcome: String { case applied, unknownOperation, undecodable, wrongKeyLength, notRemovable }

  package let programs: (any OperationPrograms)?
  /// All members must have the same. Only tests change it.
  package var generationLength = IdempotencyTable.standardGenerationLength

  package init(programs: (any OperationPrograms)? = nil) { self.programs = programs }

  /// Applies one operation.
  ///
  /// - Parameter origin: nil for a caller that does not know it, and so cannot apply an operation that is refused.
  /// - Throws: ``CannotApply``, and errors of the view and the host when their storage fails.
  @discardableResult
  package func apply(
    _ message: [UInt8], from origin: Origin?, to view: DatabaseView, host: some RegistryHost
  ) throws
    -> Outcome
  {
    let definition = try view.definition()
    let operation: DatabaseOperation?
    do { operation = try definition.operation(message) } catch { return .undecodable }
    let outcome = try operation.map { try apply($0, definition, from: origin, to: view, host: host).outcome }
    view.keepDefinition()
    return outcome ?? .unknownOperation
  }

  private func apply(
    _ operation: DatabaseOperation, _ definition: Definition, from origin: Origin?, to view: DatabaseView,
    host: some RegistryHost
  ) throws -> (outcome: Outcome, refusal: WriteRefusal?, reply: [UInt8]?) {
    do {
      var reply: [UInt8]?
      return (try carryOut(operation, definition, from: origin, in: view, host: host, reply: &reply), nil, reply)
    } catch let refusal as WriteRefusal {
      try note(refusal, of: origin, in: view)
      if case .program = operation, let origin, let cause = refusal.cause {
        try view.onProgramFailure?(origin.ticket, cause)
      }
      return (.applied, refusal, nil)
    } catch  where error is EncodingError || error is IndexError {
      // A value can be read that cannot be written, such as too large a number in a key.
      return (.undecodable, nil, nil)
    }
  }

  private func note(_ refusal: WriteRefusal, of origin: Origin?, in view: DatabaseView) throws {
    guard let origin else { throw CannotApply.schema("a refused write must be noted with its log entry") }
    try view.setRefusal(refusal, of: origin.ticket)
  }

  private func note(reply: [UInt8]?, of origin: Origin?, in view: DatabaseView) throws {
    guard let reply else { return }
    guard let origin else { throw CannotApply.schema("a reply must be noted with its log entry") }
    try Replies(view, generationLength: generationLength).add(reply, of: origin.ticket)
  }

  private func carryOut(
    _ operation: DatabaseOperation, _ definition: Definition, from origin: Origin?, in view: DatabaseView,
    host: some RegistryHost, reply: inout [UInt8]?
  ) throws -> Outcome {
    switch operation {
    case .addWriter(let bytes), .addPlainWriter(let bytes), .removeWriter(let bytes):
      guard let key = Fixed32(bytes) else { return .wrongKeyLength }
      if case .addWriter = operation { try host.addIndexer(key); break }
      guard host.isRemovable(key) else { return .notRemovable }
      if case .removeWriter = operation { try host.removeWriter(key) } else { try host.addPlainWriter(key) }
    case .replaceIndexers(let keys, let system, let length):
      // After the replacement this operation is applied again, on the new indexers' core, where it has no effect.
      _ = try host.replaceIndexers(by: keys, from: Checkout(key: system, length: length))
    case .change(let change): try write([change], to: view)
    case .write(let changes): try write(changes, to: view)
    case .edit(let changes): try edit(changes, in: view)
    case .mergeEdit(let changes, let replies):
      let stored = try edit(changes, in: view)
      reply = try replies ? WrittenRecords.note(of: stored) : nil
      try note(reply: reply, of: origin, in: view)
    case .program(let program, let request):
      let answer = try answer(of: program, request, in: view)
      try write(answer.changes, to: view)
      try note(reply: answer.reply, of: origin, in: view)
      reply = answer.reply
    case .eraseReplies(let keys): try Replies(view).erase(keys)
    case .forgetRefusals(let keys): try view.forgetRefusals(keys)
    case .configure(let setting):
      try SettingTable(view.bee).apply(setting)
      guard let deletion = definition.carried(by: setting) else { break }
      return try carryOut(deletion, definition, from: origin, in: view, host: host, reply: &reply)
    case .reindex: try view.reindex()
    case .rewrite(let keys):
      for key in keys { if let entry = try view.bee.get(key) { try view.bee.put(key, entry.value ?? []) } }
      // A transaction ends with a record or a note, never with a key of an index.
      try view.setNote("rewritten", [])
    case .model(.asSeen(let seen)):
      switch try? definition.carried(by: seen) {
      case .change(let change): try write([change], to: view, as: seen)
      case .write(let changes): try write(changes, to: view, as: seen)
      case .model(let operation): try ModelRule(view).apply(operation, as: seen)
      default: return .undecodable
      }
    case .model(let operation): try ModelRule(view).apply(operation, from: origin?.ticket.writer)
    case .setSchema(let parent, let text):
      if definition.isRegistry, parent != Fixed32() || origin?.isFirst != true { return .unknownOperation }
      guard definition.isRegistry || parent == definition.hash else { throw WriteRefusal(.staleSchema) }
      try view.replace(definition, by: view.load(text))
    case .extend(let parent, let text):
      guard parent == definition.asParent else { throw WriteRefusal(.staleSchema) }
      guard case let next = try view.load(text), next.isRegistry else { return .undecodable }
      try view.replace(definition, by: next)
    case .drop(let parent, let text, let records):
      guard parent == definition.asParent else { throw WriteRefusal(.staleSchema) }
      guard try view.drop(from: definition, by: view.load(text), ifRecords: records) else { return .undecodable }
    case .resolve(let conflict, let message):
      try view.requireOpen(conflict)
      if let repair = definition.repair(in: message) {
        do {
          _ = try carryOut(repair, definition, from: origin, in: view, host: host, reply: &reply)
        } catch  where error is EncodingError || error is IndexError {
          // Members skip a repair with a value that cannot be written, as they skip one that cannot be read.
        }
      }
      try view.setEnd(message.isEmpty ? .dismissed : .repaired, of: conflict)
    case .once(let once):
      var seen = IdempotencyTable(view, generationLength: generationLength)
      for write in once.writes {
        let id = WriteID(series: once.series, number: write.number)
        if let outcome = try seen.outcome(of: id) {
          // So the ticket of a repeat tells what has become of the first one.
          if case .refused(let refusal) = outcome { try note(refusal, of: origin, in: view) }
          try note(reply: seen.reply(of: id), of: origin, in: view)
          continue
        }
        var (refusal, reply): (WriteRefusal?, [UInt8]?)
        for message in write.messages where refusal == nil {
          guard let part = try? definition.operation(message), part.changesOnlyRecords else { continue }
          let result = try apply(part, definition, from: origin, to: view, host: host)
          (refusal, reply) = (result.refusal, result.reply ?? reply)
        }
        try seen.add(id, refusal: refusal, reply: refusal == nil ? reply : nil)
      }
      try seen.store()
    }
    return .applied
  }

  /// What the program of an operation would answer now.
  ///
  /// - Throws: ``WriteRefusal``, ``CannotApply``, and errors of the log.
  package func answer(of program: Definition.Program, _ request: [UInt8], in view: DatabaseView) throws -> ProgramAnswer
  {
    guard let programs else {
      throw CannotApply.program("the operation \(program.operation) needs the program \(program.fileName)")
    }
    return try programs.answer(of: program, request, in: view)
  }

  /// Checks conditions and unique indexes against the records as they are before all these changes.
  ///
  /// - Parameter isEdit: whether a record that is changed gives up its unique values.
  /// - Returns: the changes, with puts for the patches.
  /// - Throws: ``WriteRefusal``, and errors of the log.
  @discardableResult
  package func check(_ changes: [Change], isEdit: Bool = false, in view: DatabaseView) throws -> [Change] {
    var (changes, taken) = (changes, Set<[Value]>())
    let changed = Set(try isEdit ? changes.map { try $0.target() } : [])
    for (position, change) in changes.enumerated() where change.mayBeRefused {
      let collection = change.collection
      func refusal(_ code: WriteRefusal.Code, _ cause: String) throws -> WriteRefusal {
        WriteRefusal(
          code, "\(position)", because: "the \(collection.name) \(try collection.keyJSON(change.value)) \(cause)")
      }
      if collection.isDropped { throw try refusal(.conditionFailed, "belongs to a collection that was dropped") }
      let stored = try change.condition != nil || change.kind == .patch ? view.get(collection, change.value) : .none
      switch (change.condition, stored) {
      case (nil, _), (.absent, .none): break
      case (.absent, _): throw try refusal(.conditionFailed, "exists")
      case (.unchanged, .none): throw try refusal(.conditionFailed, "does not exist")
      case (.unchanged(let read), let stored?):
        guard try collection.bytes(read) == collection.bytes(stored) else {
          throw try refusal(.conditionFailed, "has changed")
        }
      }
      if change.kind == .patch {
        guard let stored else { throw try refusal(.conditionFailed, "does not exist") }
        do throws(Change.Misfit) { changes[position] = Change(.put, collection, try change.patching(stored)) } catch {
          throw try refusal(.conditionFailed, error.cause)
        }
      }
      let record = changes[position].value
      for index in collection.indexes where index.isUnique && change.kind != .delete {
        let holder = try Change(.delete, collection, view.database().get(index.fullName, record) ?? record).target()
        let key = [.string(index.fullName)] + index.key.map { $0.value(in: record).asKey }
        guard try holder == change.target() || changed.contains(holder), taken.insert(key).inserted else {
          throw try refusal(.notUnique, "duplicates another record in the index \(index.name)")
        }
      }
    }
    return changes
  }

  private func write(_ changes: [Change], to view: DatabaseView) throws {
    try store(check(changes, in: view), in: view)
    try forgetModels(of: changes, in: view)
  }

  private func forgetModels(of changes: [Change], in view: DatabaseView) throws {
    for name in changes.compactMap(\.deletedModel) { try ModelRule(view).forget(name) }
  }

  /// - Returns: the changes, with puts for the patches.
  @discardableResult
  private func edit(_ asked: [Change], in view: DatabaseView) throws -> [Change] {
    let changes = try check(asked, isEdit: true, in: view)
    try store(changes, in: view)
    // In a transaction the newest change of a key counts, which may be that of the record that gives it up.
    var hasMended = false
    for change in changes where changes.count > 1 && change.kind == .put {
      for index in change.collection.indexes where index.isUnique {
        if try view.addIfMissing(change.value, of: change.collection, to: index) { hasMended = true }
      }
    }
    if hasMended { try view.setNote("rewritten", []) }
    try forgetModels(of: changes, in: view)
    return changes
  }

  /// The result is as if the deletions had come before the work that they did not see.
  private func write(_ changes: [Change], to view: DatabaseView, as seen: AsSeen) throws {
    try check(changes, in: view)
    var removals: [(Removal, entry: Value?)] = []
    let holding = try changes.filter { change in
      guard let name = change.deletedModel else { return true }
      let removal = try Removal(of: name, seen, in: VersionTable(view.bee))
      removals.append((removal, removal.meetsLaterWork ? nil : try view.get(change.collection, change.value)))
      return !removal.meetsLaterWork
    }
    try store(holding, in: view)
    for (removal, entry) in removals { try ModelRule(view).carryOut(removal, seen, entry: entry) }
  }

  private func store(_ changes: [Change], in view: DatabaseView) throws {
    // A transaction leaves nothing pending when a later change fails.
    let database = try changes.count > 1 ? view.database().transaction() : view.database()
    for change in changes {
      switch change.kind {
      case .put, .patch: try database.insert(change.collection.fullName, change.value)
      case .delete: try database.delete(change.collection.fullName, change.value)
      }
    }
    try database.flush()
  }
}

extension Value {
  /// Keys have 0 for NaN and −0.
  fileprivate var asKey: Value { double?.isNaN == true || double == 0 ? 0 : self }
}

import Autobase
package import CompactEncoding
import Corestore
package import Definitions
import Hypercore
import HypercoreCrypto
import JSON
import Registry

/// The operations that the calls of one transaction append, collected call by call.
///
/// It refuses operations that would not hold here, so that the caller learns of it and the log stays free of them, and
/// operations that would crash the programs of other members. A call that is refused adds nothing.
package struct WriteBatch {
  private let service: RegistryService
  /// Whether another process is writing. The records are then unknown until it has finished.
  private let isReadingOnly: Bool
  /// The operations that are not in the log yet.
  private var waiting: [OperationGate.Admitted] = []
  /// The records that the first `seenCount` of them change.
  private var targets: Set<[UInt8]> = []
  private var seenCount = 0
  private let gate: OperationGate
  /// Set by a write that another order of the log entries can still refuse.
  var ticket: Ticket?
  /// Of the call that has its turn.
  private var grant = Grant(.read)
  private var notes: CallProgress?

  private var node: RegistryNode { service.node }
  private var rule: DatabaseRule { DatabaseRule(programs: node.application.programs) }

  init(_ service: RegistryService, isReadingOnly: Bool) {
    self.service = service
    self.isReadingOnly = isReadingOnly
    gate = OperationGate(service.node, card: service.card)
    (gate.isOpen, gate.judge) = (service.membersInDoubt == nil, service.membersInDoubt)
  }

  mutating func begin(_ grant: Grant, notes: CallProgress?) {
    (self.grant, self.notes) = (grant, notes)
    notes?.names = []
  }

  /// Every write names here what it changes.
  private func claim(_ name: JSON) throws(RegistryFailure) {
    if name != .null { notes?.names.append(name) }
    if let text = grant.refusal(toWrite: name.string) { throw .refused(text, .notAuthorized) }
  }

  /// The name of a record is the first field of its key.
  private func claim(_ record: Value, of collection: RecordCollection) throws(RegistryFailure) {
    guard notes != nil || grant.prefixes != nil else { return }
    let first = collection.key.first?.path.split(separator: ".") ?? []
    try claim(first.reduce(try? collection.keyJSON(record)) { $0?[String($1)] } ?? .null)
  }

  /// Appends and applies the operations that wait, as one atomic batch.
  mutating func flush() throws {
    guard !isReadingOnly else { throw RegistryFailure.writtenByOthers }
    let operations = waiting
    (waiting, targets, seenCount) = ([], [], 0)
    do {
      if operations.isEmpty { try node.base.advance() } else { try node.append(operations) }
    } catch {
      throw Failed(cause: error)
    }
  }

  /// The log has not taken the operations of earlier calls, so all calls fail.
  struct Failed: Error { let cause: any Error }

  // MARK: Records

  /// A record after the operations so far.
  package mutating func record(of collection: RecordCollection, key: Value) throws -> Value? {
    try claim(key, of: collection)
    try applyOperations(on: [Change(.delete, collection, key)])
    return try node.records.get(collection, key)
  }

  /// Applies the waiting operations if they may change one of these records. Most do not, and stay one batch.
  private mutating func applyOperations(on changes: [Change]) throws {
    guard !isReadingOnly else { throw RegistryFailure.writtenByOthers }
    for admitted in waiting[seenCount...] {
      switch admitted.operation {
      case .change(let change): targets.insert(try change.target())
      case .write(let changes): targets.formUnion(try changes.map { try $0.target() })
      case .program, .model: return try flush()
      default: break
      }
    }
    seenCount = waiting.count
    if try changes.contains(where: { try targets.contains($0.target()) }) { try flush() }
  }

  /// Adds changes of which all hold, or none.
  ///
  /// - Parameter asOne: whether a single change without a condition is the operation `write`, too.
  package mutating func append(_ changes: [Change], asOne: Bool = false) throws {
    guard let first = changes.first else { return }
    let isPlain = changes.count == 1 && first.condition == nil && !asOne
    try checkKeys(changes)
    let write = isPlain ? nil : try gate.admit(.write(changes))
    let mayBeRefused = changes.contains(where: \.mayBeRefused)
    if mayBeRefused {
      // Any record may have taken the key of a unique index.
      if changes.contains(where: { $0.collection.indexes.contains(where: \.isUnique) }) { try flush() }
      try applyOperations(on: changes)
      try rule.check(changes, in: node.records)
    }
    waiting.append(try write ?? gate.admit(.change(first)))
    if mayBeRefused { issueTicket() }
  }

  /// Adds an operation for each change, which all versions of the registry know.
  mutating func appendEach(_ changes: [Change]) throws {
    try checkKeys(changes)
    waiting += try changes.map { try gate.admit(.change($0)) }
  }

  /// Adds the operation of a program, which must accept it as the records are now.
  mutating func run(_ program: Definition.Program, _ request: [UInt8]) throws {
    // In another order, the program may change other records.
    try claim(.null)
    try flush()
    let changes = try rule.changes(of: program, request, in: node.records)
    try checkKeys(changes)
    try rule.check(changes, in: node.records)
    try requireRepeatable(program, request, changes)
    waiting.append(try gate.admit(.program(program, request: request)))
    issueTicket()
  }

  /// Once in the log, an answer that depends on the time or on chance would give each member a view of its own.
  private func requireRepeatable(_ program: Definition.Program, _ request: [UInt8], _ changes: [Change]) throws {
    let first = try DatabaseOperation.write(changes).encoded()
    let isRepeatable = try rule.programs?.isRepeatable(program) {
      do {
        return try DatabaseOperation.write(rule.changes(of: program, request, in: node.records)).encoded() == first
      } catch is WriteRefusal {
        return false
      }
    }
    guard isRepeatable == false else { return }
    throw RegistryFailure.refused(
      "The program \(program.fileName) is not deterministic: it has answered one request in two ways; put the time or a "
        + "random value into the request instead", .notDeterministic)
  }

  /// Adds an operation about versions, which must hold as the view is now.
  mutating func append(_ operation: ModelOperation) throws {
    notes?.operation = operation.kind.name
    for name in operation.names { try claim(.string(name)) }
    let admitted = try gate.admit(.model(operation))
    // A publisher asks like this whether it may write, before it reads its files.
    if case .moveRefs(_, []) = operation {
      notes?.isTrial = true
      return
    }
    try flush()
    try ModelRule(node.records).check(operation)
    waiting.append(admitted)
    issueTicket()
  }

  /// Whether an entry must be renamed by the operation that takes its versions along. Another node may be adding the
  /// first one, so that is used for all entries once the registry has versions.
  mutating func renamesAsModel(_ name: String) throws -> Bool {
    let notes = ModelNotes(node.records.bee)
    return try !notes.isEmpty() && (notes.has(name) || gate.doubtAboutAll() == nil)
  }

  private mutating func issueTicket() {
    ticket = node.base.local.map { Ticket(writer: $0.key, length: $0.length + UInt64(waiting.count)) }
  }

  private func checkKeys(_ changes: [Change]) throws(RegistryFailure) {
    for change in changes {
      try claim(change.value, of: change.collection)
      guard change.kind == .put, let flaw = change.collection.flaw(of: change.value) else { continue }
      throw .refused("The \(flaw.text)", flaw.isTooLarge ? .tooLarge : .badEntry)
    }
  }

  // MARK: What members know

  /// Whether writes with conditions can be decided in the common order.
  package mutating func allKnowConditions() throws -> Bool { try gate.doubt(about: .write([])) == nil }

  // MARK: Members

  /// Notes the writer that comes with an invitation among the ``Newcomers``. A member stays what it is: the bearer has not proved that it has that log.
  mutating func useInvitation(_ request: [UInt8]) throws {
    guard !isReadingOnly else { throw RegistryFailure.writtenByOthers }
    guard let key = Fixed32(Array(request.prefix(32))) else { throw RegistryFailure.undecodable("No key of a writer") }
    notes?.names = [.string(KeyIdentifier.encode(key))]
    var invitations = try Invitations(of: node)
    guard let item = try invitations.use(Array(request[32...]), for: key, now: SystemClock.milliseconds()) else {
      return
    }
    guard node.base.isWritable else { throw RegistryFailure.refused("Not writable", .notWritable) }
    if try node.base.member(key)?.isRemoved != false {
      try Newcomers(node).expect(key, isPlain: item.isPlain, card: service.card)
    }
    try invitations.save()
  }

  mutating func change(_ change: MemberCheck.Change, _ request: MemberRequest) throws {
    guard let key = request.writer.key else {
      throw RegistryFailure.refused("The writer's key has \(request.writer.bytes.count) bytes, not 32", .badKey)
    }
    notes?.names = [.string(KeyIdentifier.encode(key))]
    // The check must see the changes of earlier calls.
    try flush()
    var check = MemberCheck(node) { [service] in try (service.card?($0) ?? service.node.card(of: $0))?.parting != nil }
    (check.isForced, check.isSilent) = (request.isForced, service.isSilent)
    let operations: [DatabaseOperation]
    do { operations = try check.operations(change, key) } catch
      where error is RegistryNodeError || error is LogError
    {
      // Other writes do not need the list of members, so they go on while it has not arrived.
      throw RegistryFailure(error)
    }
    guard node.base.isWritable else { throw AutobaseError.notWritable }
    gate.forget()
    waiting += try operations.map(gate.admit)
  }
}

extension RegistryFailure {
  static let writtenByOthers = RegistryFailure.busy("Another process is writing to the store")
}

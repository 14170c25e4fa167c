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
  /// The changes of members in this transaction.
  private var membership: [RegistryOperation] = []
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
    if let text = grant.refusal(toWrite: name.string) { throw .refused(text, code: FailureCode.notAuthorized) }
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
    if let write { waiting.append(write) } else { try appendEach(changes) }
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
        + "random value into the request instead", code: "NOT_DETERMINISTIC")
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
      throw .refused("The \(flaw.text)", code: flaw.isTooLarge ? "TOO_LARGE" : "BAD_ENTRY")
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
    guard node.base.isWritable else { throw RegistryFailure.refused("Not writable", code: "NOT_WRITABLE") }
    if try node.base.member(key)?.isRemoved != false {
      try Newcomers(node).expect(key, isPlain: item.isPlain, gate)
    }
    try invitations.save()
  }

  mutating func addWriter(_ writer: WriterKey) throws {
    let key = try key(writer)
    if try (service.card?(key) ?? node.card(of: key))?.parting != nil {
      throw RegistryFailure.refused(
        "The node gets no vote: it computes another view than the majority", code: "VIEW_DIFFERS")
    }
    try TooManyIndexers(after: membership + [.addWriter(writer)], in: node).map { throw RegistryFailure($0) }
    membership.append(.addWriter(writer))
    waiting.append(try gate.admit(.addWriter(writer.bytes)))
  }

  mutating func addPlainWriter(_ writer: WriterKey) throws {
    let key = try key(writer)
    guard !node.base.info.pendingIndexers.contains(key) else {
      throw RegistryFailure.refused(
        "The writer gets its vote with its first log entry; call again when it is an indexer", code: "NOT_A_WRITER")
    }
    // For the quorum, an indexer that loses its vote is one that leaves.
    let isIndexer = node.base.info.indexers.contains { $0.key == key }
    if isIndexer { try checkRemoval(key) }
    waiting.append(try gate.admit(.addPlainWriter(writer.bytes)))
    if isIndexer { membership.append(.removeWriter(writer)) }
  }

  mutating func removeWriter(_ writer: WriterKey) throws {
    try checkRemoval(key(writer))
    waiting.append(try gate.admit(.removeWriter(writer.bytes)))
    membership.append(.removeWriter(writer))
  }

  private func key(_ writer: WriterKey) throws(RegistryFailure) -> Fixed32 {
    guard let key = writer.key else {
      throw .refused("The writer's key has \(writer.bytes.count) bytes, not 32", code: "BAD_KEY")
    }
    notes?.names = [.string(KeyIdentifier.encode(key))]
    return key
  }

  private func checkRemoval(_ key: Fixed32) throws {
    let leaving = membership.compactMap { if case .removeWriter(let writer) = $0 { writer.key } else { nil } }
    let refusal: RegistryNode.RemovalRefusal?
    do {
      refusal = try node.removalRefusal(of: key, leaving: Set(leaving), isSilent: service.isSilent)
    } catch let error as RegistryNodeError {
      // Writing entries does not need the list of members, so a node can be writable before the list has arrived.
      throw RegistryFailure(error)
    }
    switch refusal {
    case .notAWriter: throw RegistryFailure.refused("Not a writer", code: "NOT_A_WRITER")
    case .lastIndexer: throw RegistryFailure.refused("Cannot remove the last indexer", code: "LAST_INDEXER")
    case .tooFewLeft(let silent, let needed):
      throw RegistryFailure.refused(
        "Nothing would become final: after the removal \(needed) indexers must vote, but \(silent.count) are silent; "
          + "`registry-admin remove-writer --force` on a node removes it anyway", code: "TOO_FEW_LEFT")
    case nil: return
    }
  }
}

extension RegistryFailure {
  static let writtenByOthers = RegistryFailure.busy("Another process is writing to the store")
}

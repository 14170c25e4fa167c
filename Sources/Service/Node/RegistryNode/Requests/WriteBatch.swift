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
  /// The context of the call that is being added.
  struct CallContext {
    let grant: Grant
    /// Collects names for the audit log; nil if the node keeps none.
    let notes: CallState?
    /// The state that outlasts a wait; nil for a call that cannot be suspended.
    var state: CallState?
    /// Enforces the call's options; nil if it has none.
    let consistency: ConsistencyGuard?
    /// The call, if the note of its write may say that its caller waits.
    var call: RegistryService.Call?
    /// Set by a write that another order of the log entries can still refuse.
    var ticket: Ticket?
    /// The log entry of the call's last operation.
    var place: Ticket?
    /// Whether the node's records cannot give the call a final answer. The call is then stored, for the common order to decide.
    var mustStore = false
    /// Whether the call has added an operation.
    var hasAdded = false
    /// Whether the call has added an operation that is refused here, since it may hold in the common order.
    var isLeftToOrder = false
    /// The id of a new idempotent write.
    var id: WriteID?
    var request: WriteRequest?
    var (isRepeat, wasMissing) = (false, false)
    /// Whether the caller requires its ``WrittenRecords``, or only prefers to get them.
    var (needsRecords, prefersRecords) = (false, false)
    /// The reply of the write that is repeated.
    var reply: JSON?
    /// Whether the call is `rename-entry`.
    var isOfEntry = false
    /// The conflict that the call repairs.
    var repaired: ConflictID?
    /// The id of the ignored write that the call repairs. It becomes ``id`` only when the repair has passed its checks.
    var repairedWrite: WriteID?

    init(_ grant: Grant, notes: CallState? = nil, consistency: ConsistencyGuard? = nil) {
      (self.grant, self.notes, self.consistency) = (grant, notes, consistency)
      notes?.names = []
    }
  }

  var context = CallContext(Grant(.read))
  var origin = LogState.Origin.caller
  /// Whether another process is writing. The records are then unknown until it has finished.
  let isReadingOnly: Bool
  let gate: FeatureGate
  /// The ids of waiting writes that have an idempotency key.
  var keyed: Set<WriteID> = []
  /// The conflicts that waiting operations end.
  var resolved: Set<ConflictID> = []
  var tickets = TicketSearch()
  let service: RegistryService
  /// The operations that are not in the log yet.
  private(set) var waiting: [FeatureGate.Admitted] = []
  /// For each of those, the caller if it waits for the final outcome.
  private var callers: [AwaitedWrites.Caller?] = []
  /// Whether there are other members, and a majority seems to be up.
  lazy var expectsSignatures = node.base.info.members > 1 && service.quorum?.isLost == false
  /// The waiting operations whose records are not in `targets` yet.
  private var unread: [DatabaseOperation] = []
  private var targets: Set<[UInt8]> = []
  private lazy var isShortOfRoom = !node.store.isReadOnly && node.store.tendReserve()
  private lazy var remedyForFullDisk = node.remedyForFullDisk()
  /// The size of the last operation, if further writes of its series may join it.
  private var joinedSize: Int?
  /// The load that all waiting operations belong to; nil if none of them belongs to one.
  private var load: LoadName?
  /// The state for a dry run; nil for a batch that really writes.
  private let trial: DatabaseView?

  private static let maximumJoinedSize = 256 << 10

  var records: DatabaseView { trial ?? node.records }
  var node: RegistryNode { service.node }
  private var notes: CallState? { context.notes }
  package var stamp: Stamp { Stamp(at: node.store.context.clock()) }
  var rule: DatabaseRule { DatabaseRule(programs: node.application.programs) }

  init(_ service: RegistryService, isReadingOnly: Bool, trying trial: DatabaseView? = nil, gate: FeatureGate? = nil) {
    (self.service, self.trial) = (service, trial)
    self.isReadingOnly = isReadingOnly
    self.gate = gate ?? FeatureGate(service.node, card: service.card)
    if gate == nil { self.gate.isOpen = !service.usesFeatureGate }
  }

  /// Suspends the call for a fresh read unless its caller only waits for the disk.
  /// Call it before an effect that depends on the state.
  func requireFresh() throws { try context.consistency?.requireFresh() }

  /// Whether the node's state has nothing that is not signed.
  var isSigned: Bool {
    waiting.isEmpty && (try? node.base.view(RegistryView.name)).map { $0.signedLength == $0.length } == true
  }

  /// Adds all operations of a call.
  ///
  /// - Parameter hasTicket: whether another order can refuse them, or change their reply. They then need a log entry of their own.
  package mutating func add(_ asked: [DatabaseOperation], hasTicket: Bool = false) throws {
    if isShortOfRoom, !asked.allSatisfy(\.mayUseReserve) {
      throw RegistryFailure.store(
        "the store's disk is almost full: the remaining space is reserved for "
          + "deletions and for the votes that make writes final",
        remedy: remedyForFullDisk, isDamaged: false)
    }
    var operations = try asked.map { try asSeen($0) }
    let followUps = try operations.flatMap { try self.followUps(after: $0) }
    if let conflict = context.repaired {
      operations = try operations.map { .resolve(conflict, message: try $0.encoded()) }
      context.id = context.repairedWrite ?? context.id
    }
    let admitted = try operations.map(gate.admit)
    let hasTicket = hasTicket || context.repaired != nil
    unread += asked
    defer {
      if context.hasAdded { notePlace(isTicket: hasTicket) }
      if context.id == nil { waiting += followUps }
      callers += repeatElement(
        waitingCaller(of: asked, hasTicket: hasTicket), count: max(0, waiting.count - callers.count))
    }
    guard let id = context.id else {
      waiting += admitted
      return context.hasAdded = true
    }
    var once = OnceOperation(id, messages: try (operations + followUps.map(\.operation)).map { try $0.encoded() })
    var size = once.writes[0].messages.reduce(0) { $0 + $1.count }
    if context.wasMissing {
      once.writes += OnceOperation(WriteID(series: id.series, number: id.number + 1), messages: []).writes
    }
    if !hasTicket, let before = joinedSize, before + size <= Self.maximumJoinedSize,
      case .once(let last)? = waiting.last?.operation, last.series == id.series
    {
      (once.writes, size) = (last.writes + once.writes, before + size)
      waiting.removeLast()
    }
    waiting.append(try gate.admit(.once(once)))
    (context.hasAdded, joinedSize) = (true, hasTicket ? nil : size)
  }

  private func waitingCaller(of operations: [DatabaseOperation], hasTicket: Bool) -> AwaitedWrites.Caller? {
    guard let call = context.call else { return nil }
    // Publishers always ask for the outcome. A caller without options gets its ticket at once.
    let changesModel = !context.isOfEntry && operations.contains { if case .model = $0 { true } else { false } }
    let waits =
      call.options.isAwaited || context.consistency?.needsFinalAnswer == true && (call.options.isStated || !hasTicket)
    return changesModel || waits ? AwaitedWrites.Caller(call) : nil
  }

  private func followUps(after operation: DatabaseOperation) throws -> [FeatureGate.Admitted] {
    guard case .model(let operation) = operation else { return [] }
    let table = VersionTable(records.bee)
    let all = try (table.redirects(after: operation) + table.protectingTags(after: operation)).map(
      DatabaseOperation.model)
    return try all.filter { try gate.doubt(about: $0) == nil }.map(gate.admit)
  }

  /// Limits a deletion to what this node has seen, and sends that to the trash. The operation stays unchanged if the
  /// registry has no versions, or a member does not support the trash.
  private mutating func asSeen(_ operation: DatabaseOperation) throws -> DatabaseOperation {
    guard let lifetime = service.trashMilliseconds, let names = operation.modelsAtStake, !names.isEmpty else {
      return operation
    }
    // A rename loses nothing, so concurrent changes refuse it only if its caller is sure to learn of the refusal.
    if case .model(.renameModel) = operation, context.isOfEntry { return operation }
    guard try gate.allKnowTrash() else { return operation }
    try requireFresh()
    try applyOperations(on: [])
    let notes = VersionTable(records.bee)
    guard try !notes.isEmpty() else { return operation }
    let version: VersionID? = if case .model(.deleteVersion(_, let id)) = operation { id } else { nil }
    let (sights, time) = (try names.map { try notes.sight(of: $0, version: version) }, node.store.context.clock())
    return .model(
      .asSeen(AsSeen(try operation.encoded(), sights, time: time, expiry: lifetime > 0 ? time + lifetime : 0)))
  }

  /// Runs a check that `apply` will repeat. A call with an id, or one that ``mustStore``, passes anyway, so that `apply`
  /// records its outcome.
  mutating func check(_ body: (inout WriteBatch) throws -> Void) throws {
    do { try body(&self) } catch is WriteRefusal where countsOnce || mustStore { context.isLeftToOrder = true }
  }

  /// Checks that the caller may write a name, and records the name for the audit log.
  func claim(_ name: JSON) throws(RegistryFailure) {
    if name != .null { notes?.names.append(name) }
    if let text = context.grant.refusal(toWrite: name.string) { throw .refused(text, .notAuthorized) }
  }

  /// Checks that the caller may write a record, whose name is the first field of its key.
  private func claim(_ record: Value, of collection: RecordCollection) throws(RegistryFailure) {
    guard notes != nil || context.grant.prefixes != nil else { return }
    try claim(collection.name(of: record))
  }

  /// Claims the names of an operation about models. A deletion in the trash counts under its model's present name.
  private func claim(namesOf operation: ModelOperation) throws {
    var names = operation.names
    switch operation {
    case .undelete(let name, let time, _), .emptyTrash(let name, let time):
      guard context.grant.prefixes != nil, case let table = VersionTable(records.bee),
        let item = try table.trashItem(name, time: time)
      else { break }
      names.replaceSubrange(..<1, with: try TrashOwners(table).deletion(item).names)
    default: break
    }
    for name in names { try claim(.string(name)) }
  }

  func claim(_ request: WriteRequest) throws {
    switch request {
    case .changes(let changes, _): for change in changes { try claim(change.value, of: change.collection) }
    // In another order, the program may change other records.
    case .program: try claim(.null)
    case .model(let operation): try claim(namesOf: operation)
    case .resolution(let resolution):
      for name in resolution.names { try claim(name) }
      // A person may edit a repair, so that it changes other records. Only a caller who may write all records can do that.
      if resolution.names.isEmpty || !resolution.conflict.isAbout(resolution.names) { try claim(.null) }
      // Using up an id stops the write that has this id, whichever records that write is about.
      if resolution.writeID != nil { try claim(.null) }
    }
  }

  /// Appends and applies the operations that wait, as one atomic batch.
  package mutating func flush() throws {
    guard !isReadingOnly else { throw Wait.otherWriter }
    guard trial == nil else { return }
    let (operations, callers) = (waiting, exchange(&callers, with: []))
    (waiting, unread, targets, keyed) = ([], [], [], context.id.map { [$0] } ?? [])
    resolved = []
    do {
      guard !operations.isEmpty else { return try node.base.advance() }
      let start = node.base.local?.length ?? 0
      let note = WriteNote(waits: true, firstUndecided: service.awaited.firstUndecided)
      try node.append(operations, notes: callers.map { $0 == nil ? WriteNote() : note }, as: origin)
      service.awaited.add(callers, after: start)
      guard let load else { return }
      for name in load.parts { try LoadNotes(of: name, at: node).add(start..<start + UInt64(operations.count)) }
    } catch {
      throw Failed(cause: error)
    }
  }

  /// Says which load the next call belongs to. A load shares no atomic batch with other callers: the view has no state inside
  /// such a batch, so an undo could not tell their changes apart.
  mutating func turn(to next: LoadName?) throws {
    if next != load, !waiting.isEmpty { try flush() }
    load = next
  }

  /// The log has not taken the operations of earlier calls, so all calls fail.
  struct Failed: Error { let cause: any Error }

  // MARK: Records

  /// A record after the operations so far.
  package mutating func record(of collection: RecordCollection, key: Value) throws -> Value? {
    try claim(key, of: collection)
    try applyOperations(on: [Change(.delete, collection, key)])
    return try records.get(collection, key)
  }

  /// Applies the waiting operations if they may change one of these records. Most do not, and stay one batch.
  private mutating func applyOperations(on changes: [Change]) throws {
    guard !isReadingOnly else { throw Wait.otherWriter }
    for operation in unread {
      switch operation {
      case .change(let change): targets.insert(try change.target())
      case .write(let changes), .edit(let changes), .mergeEdit(let changes, _):
        targets.formUnion(try changes.map { try $0.target() })
      case .program, .model: return try flush()
      default: break
      }
    }
    unread = []
    if try changes.contains(where: { try targets.contains($0.target()) }) { try flush() }
  }

  /// Adds changes of which all hold, or none.
  ///
  /// - Parameter asOne: whether a single change without a condition is the operation `write`, too.
  package mutating func append(_ changes: [Change], asOne: Bool = false) throws {
    guard !changes.isEmpty || context.needsRecords else { return }
    let (hasPatch, hasUnique) = (
      changes.contains { $0.kind == .patch }, changes.contains(where: \.collection.hasUniqueIndex)
    )
    try checkKeys(changes)
    // Only a `write` takes a model to the trash.
    let deletesModel = changes.contains { $0.deletedModel != nil }
    if deletesModel, hasPatch || context.needsRecords {
      throw RegistryFailure.refused(
        "A write that deletes a model's entry cannot also "
          + "\(hasPatch ? "patch" : "return") records; send separate writes", .badRequest)
    }
    let replies =
      try context.needsRecords
      || context.prefersRecords && !deletesModel && gate.doubt(about: .mergeEdit([], replies: true)) == nil
    let isEdit = try hasPatch || replies || hasUnique && changes.count > 1 && gate.doubt(about: .edit([])) == nil
    let isPlain = changes.count == 1 && changes[0].condition == nil && !asOne && !isEdit
    let operation: DatabaseOperation =
      replies || changes.contains(where: \.needsMergeEdit)
      ? .mergeEdit(changes, replies: replies)
      : isPlain ? .change(changes[0]) : isEdit ? .edit(changes) : .write(changes)
    if !isPlain { _ = try gate.admit(operation) }
    let mayBeRefused = changes.contains(where: \.mayBeRefused)
    if mayBeRefused {
      // Any record may have taken the key of a unique index.
      if hasUnique { try flush() }
      try applyOperations(on: changes)
      try check { try $0.rule.check(changes, isEdit: isEdit, in: $0.records) }
    }
    try add([operation], hasTicket: mayBeRefused || replies)
  }

  /// Adds an operation for each change, which all versions of the registry know.
  mutating func appendEach(_ changes: [Change]) throws {
    try checkKeys(changes)
    try add(changes.map { .change($0) })
  }

  /// Adds an operation about versions, which must hold as the view is now.
  ///
  /// - Parameter seen: what the caller has seen, if it does not leave that to the node.
  mutating func append(_ operation: ModelOperation, as seen: AsSeen? = nil) throws {
    if let notes, !context.isOfEntry { (notes.operation, notes.request) = (operation.kind.name, operation.json) }
    try claim(.model(operation))
    var seen = seen
    // A caller says only whether its deletion uses the trash. The node says for how long.
    if let given = seen, given.expiry > 0, let lifetime = service.trashMilliseconds {
      seen = AsSeen(given.message, given.sights, time: given.time, expiry: lifetime > 0 ? given.time + lifetime : 0)
    }
    let whole = DatabaseOperation.model(seen.map { .asSeen($0) } ?? operation)
    _ = try gate.admit(whole)
    // A publisher sends an empty move to test its permission, before it reads its files.
    if case .moveRefs(_, []) = operation {
      notes?.isTrial = true
      return
    }
    try flush()
    try check { batch in
      let rule = ModelRule(batch.records)
      try seen.map { try rule.check(operation, as: $0) } ?? rule.check(operation)
    }
    try add([whole], hasTicket: true)
  }

  /// Renames an entry, and takes its versions along.
  mutating func rename(_ names: Renaming) throws {
    let operation = ModelOperation.renameModel(name: names.name, newName: names.newName)
    context.isOfEntry = true
    guard try isNew(.model(operation)) else { return }
    try claim(.model(operation))
    try requireFresh()
    let (old, holder) = (try entry(names.name), try entry(names.newName))
    let fits = (try? ModelOperation(decoding: operation.encoded())) != nil
    if fits, try countsOnce || mustStore && (old == nil || holder != nil) && gate.doubtAboutPlainCalls() == nil {
      return try append(operation)
    }
    guard var entry = old else { throw RegistryFailure.refused("There is no entry \(names.name)", .noSuchEntry) }
    guard holder == nil else { throw RegistryFailure.refused("The entry \(names.newName) already exists", .nameTaken) }
    // Another member may be taking the name, or adding the first version. Only `rename-model` looks at that in the common order.
    let notes = VersionTable(records.bee)
    if fits, try node.base.info.members > 1 || !notes.isEmpty(),
      try notes.has(names.name) || gate.doubtAboutPlainCalls() == nil
    {
      return try append(operation)
    }
    entry.name = names.newName
    try appendEach([Change(.delete, .entries, RegistryView.key(names.name)), Change(.put, .entries, entry.value)])
  }

  private mutating func notePlace(isTicket: Bool) {
    context.place = node.base.local.map { Ticket(writer: $0.key, length: $0.length + UInt64(waiting.count)) }
    if isTicket { context.ticket = context.place }
  }

  func checkKeys(_ changes: [Change]) throws(RegistryFailure) {
    for change in changes {
      try claim(change.value, of: change.collection)
      // The registry's own methods know nothing of further indexes.
      let collection =
        (change.collection.isEntries ? try? node.newestDefinition().collections[0] : nil) ?? change.collection
      guard change.kind != .delete, let flaw = collection.flaw(of: change.value) else { continue }
      throw .refused("The \(flaw.text)", flaw.isTooLarge ? .tooLarge : .badEntry)
    }
  }

  // MARK: Who decides

  /// Whether the node's records cannot give the call a final answer, so that the call must not be refused because of them.
  package var mustStore: Bool { context.mustStore }

  /// Whether no other member can write between a check of the records and the commit.
  package var isOnlyMember: Bool { node.base.info.members == 1 && node.isOnlyIndexer }
}

extension DatabaseOperation {
  /// Whether the operation may use the disk reserve, as deletions and a move to a larger disk must.
  fileprivate var mayUseReserve: Bool {
    switch self {
    case .change(let change): change.kind == .delete
    case .write(let changes), .edit(let changes), .mergeEdit(let changes, _): changes.allSatisfy { $0.kind == .delete }
    case .model(let operation): operation.kind != .putVersion
    case .program, .setSchema, .extend, .drop, .reindex, .once, .rewrite, .eraseReplies, .forgetRefusals, .resolve:
      false
    case .addWriter, .addPlainWriter, .removeWriter, .replaceIndexers, .configure: true
    }
  }
}

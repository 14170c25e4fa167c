import Autobase
public import ByteCoding
import CompactEncoding
import Corestore
import JSON
package import QueryIndex
public import Registry

/// Answers batches of calls to a registry node; see ``RegistryNode`` for the order of commits and replies.
public final class RegistryService {
  public struct Call: Sendable {
    /// The public key that the caller has proved.
    public var caller: Fixed32
    public var method: String
    public var value: [UInt8]
    /// The right that the caller has proved in another way than by its key, such as a token; nil for none.
    public var provenRight: RegistryRights.Need?
    /// The precondition of a write, if it has one.
    public var condition: EntryCondition?
    /// Whether the caller has gone or given up. The node then drops a call that writes: the caller may have repeated it
    /// at another node, and made newer calls that it would undo.
    package var isAbandoned: @Sendable () -> Bool = { false }
    /// Set for a call that a ``RequestScheduler`` can suspend. Only then is a long read done in time slices.
    package var state: CallState?
    package var options = CallOptions()
    /// The batch that the call belongs to, if its caller has named one.
    var load: LoadName?
    /// Whether a write should return its records, provided that all members support that.
    package var prefersRecords = false
    /// Whether the answer has the node's status. It then opens its own transactions, after it has heard from the other stages.
    package var isReport = false
    /// Answers the call instead of a method, which then only names it.
    var handler: MethodHandler?

    /// Whether the call may change the database.
    package var writes: Bool {
      switch handler ?? MethodHandler.common[method] {
      case .read: false
      case .write: true
      case nil: RegistryMethod.writes(method)
      }
    }

    /// Whether the call adds or removes a member.
    var changesMembers: Bool { RegistryMethod.named(method)?.need == .admin }

    /// Whether the call is a write that must stay behind its caller's earlier writes, and ahead of the later ones.
    var keepsOrder: Bool { options.keepsOrder ? writes : changesMembers }

    /// Whether the call gets another answer than a timeout if no signatures come.
    var mayDoWithoutSignature: Bool {
      options.consistency == .current || options.consistency == .local && options.countsOnce
    }

    /// The state that a read shows, once it has waited for what its consistency asks.
    var shownConsistency: Consistency {
      options.consistency == .current ? state?.shown ?? .local : options.consistency
    }

    public init(caller: Fixed32, method: String, value: [UInt8]) {
      self.caller = caller
      self.method = method
      self.value = value
      load = LoadName(takenFrom: &self.method)
      options = CallOptions(takenFrom: &self.method)
      isReport = self.method == NodeMethod.nodeStatus.rawValue
    }

    /// A call of a method by a caller without a key.
    public init(right: RegistryRights.Need, method: String, value: [UInt8], condition: EntryCondition? = nil) {
      self.init(caller: Fixed32(), method: method, value: value)
      provenRight = right
      self.condition = condition
    }

    /// A question that no method answers. It is answered like a call that reads.
    ///
    /// - Parameter name: must not be the name of a method.
    public init(named name: String, _ answer: @escaping @Sendable (RegistryService) throws -> [UInt8]) {
      self.init(right: .read, method: name, value: [])
      handler = .read { service, _ in try answer(service) }
    }

    /// A write that no method makes. Its reply is a ``Ticket``, or empty if no other order can refuse it.
    package init(
      named name: String, right: RegistryRights.Need, writing: @escaping @Sendable (inout WriteBatch) throws -> Void
    ) {
      self.init(right: right, method: name, value: [])
      handler = .write({ batch, _ in try writing(&batch) }, looksAtRecords: true)
    }
  }

  public let node: RegistryNode
  public let rights: RegistryRights
  /// Gives the rights for each batch in place of ``rights``, for a server in which they change.
  package var presentRights: (() -> RegistryRights)?
  /// Gives the text with which to refuse a caller, in place of the usual one.
  var refusalText: (_ caller: Fixed32, _ usual: String) -> String = { $1 }
  /// Whether writes record their names in their ``CallState``, for the audit log.
  package var notesNames = false
  /// Number of connected peers, reported by `status`.
  public var peerCount: UInt64 = 0
  /// Whether the node of a writer is known to be down. By default no node is, since nothing here listens for them.
  public var isSilent: (Fixed32) -> Bool = { _ in false }
  /// See ``MemberCheck/heardNodes``.
  package var heardNodes: () -> [LiveStatus.Node] = { [] }
  /// Returns the reply to `node-status`, a JSON object. Nil when no ``NodeDriver`` runs the node.
  public var describe: (() throws -> [UInt8])?
  /// Whether to refuse operations that a member may not know. A service without a ``NodeDriver`` hears of no members.
  package var usesFeatureGate = false
  /// Returns a member's last heartbeat. The stored one can be seconds old, as when another process held the lock.
  package var card: ((Fixed32) throws -> NodeCard?)?
  /// The index for reading, as the view was at a length; nil when the bee must answer.
  package var index: (UInt64) -> QueryIndex? = { _ in nil }
  /// Name and version of the program, reported by `status`.
  public let software: String?

  /// How long the trash keeps what callers delete. Nil when no ``NodeDriver`` runs the node, which knows what members can apply.
  var trashMilliseconds: UInt64?
  /// Confirms fresh reads. Nil when no ``NodeDriver`` runs the node.
  var quorum: QuorumRead?
  /// Whether the other members do not let the node in, and so would never see its writes.
  var isShutOut: () -> Bool = { false }
  /// The callers whose write from an earlier batch still waits for a quorum, and must not be overtaken.
  var heldCallers: () -> Set<Fixed32> = { [] }
  /// What callers get that cannot pass options, or pass none over HTTP.
  package var defaults = CallDefaults()
  var operationSurvey = OperationSurvey()
  let awaited: AwaitedWrites

  /// What each caller may still read in this batch; see ``share(of:_:)``.
  private var shares: [Fixed32: Int] = [:]

  /// The largest request of a call that writes, in bytes. A log block may be larger, but no entry needs to be.
  public static let maximumOperationSize = RegistryMethod.maximumWriteSize

  public init(_ node: RegistryNode, rights: RegistryRights, software: String? = nil) {
    self.node = node
    self.rights = rights
    self.software = software
    awaited = AwaitedWrites(node)
  }

  /// Answers calls in one transaction, with one result for each call, in order.
  ///
  /// - Parameters:
  ///   - isReadingOnly: whether another process is writing to the store. Calls that write then fail as
  ///     ``RegistryFailure/busy(_:)``, and calls that read see the state before that write.
  ///   - replyByteCount: the limit for the total size of the replies. After it is reached, calls that read fail as
  ///     ``RegistryFailure/repliesAreLarge``.
  public func respond(
    to calls: [Call], isReadingOnly: Bool = false, replyByteCount: Int = .max
  ) -> [Result<[UInt8], RegistryFailure>] {
    attempt(calls, isReadingOnly: isReadingOnly, replyByteCount: replyByteCount).map(\.result)
  }

  /// Makes one attempt at each call: first all writes in one transaction, then the reads.
  func attempt(_ calls: [Call], isReadingOnly: Bool, replyByteCount: Int) -> [Outcome] {
    var results = [Outcome](repeating: .reply([]), count: calls.count)
    var reads: [(index: Int, answer: MethodHandler.Answer)] = []
    var writes: [(index: Int, operations: MethodHandler.Operations, grant: Grant)] = []
    var looksAtRecords = false
    shares = [:]
    let present = calls.contains(where: \.writes) ? presentRights?() : nil
    let isShutOut = calls.contains(where: \.writes) && isShutOut()
    for (index, call) in calls.enumerated() {
      do {
        let rights = (call.writes ? present : nil) ?? rights
        let grant = call.provenRight.map { Grant($0) } ?? rights.grant(of: call.caller)
        switch try admit(call, grant.right) {
        case .read(let answer): reads.append((index, answer))
        case .write where isShutOut: throw RegistryFailure.shutOut
        case .write(let operations, let looks):
          writes.append((index, operations, grant))
          looksAtRecords = looksAtRecords || looks || node.base.isPassive || call.load != nil
        }
        looksAtRecords = looksAtRecords || call.condition != nil || call.writes && call.options.mayLookAtRecords
      } catch {
        results[index] = outcome(of: error)
      }
    }

    func append() throws {
      var batch = WriteBatch(self, isReadingOnly: isReadingOnly)
      lazy var held = heldCallers()
      for (index, operations, grant) in writes {
        // Any other error fails all calls: skipping only this one would change the order of the operations.
        do {
          if calls[index].isAbandoned() { throw RegistryFailure.abandoned }
          if calls[index].keepsOrder, held.contains(calls[index].caller) {
            // The call shares the next question with its neighbours, so that each does not cost a round trip of its own.
            if let state = calls[index].state, state.question == nil { state.question = quorum?.join() }
            throw Wait.earlierChange
          }
          try batch.turn(to: calls[index].load)
          results[index] = .reply(
            try ConsistencyGuard(service: self, call: calls[index]).write(operations, grant, to: &batch))
        } catch
          where error is RegistryFailure || error is FormError || error is WriteRefusal || error is CannotApply
          || error is MembersInDoubt || error is MemberRefusal || error is Wait
        {
          results[index] = Outcome(error)
          if results[index] == .suspended(.quorum), calls[index].keepsOrder { held.insert(calls[index].caller) }
        }
      }
      try batch.flush()
    }
    do {
      if looksAtRecords, !isReadingOnly {
        // One transaction, so that no other process changes the records between reading them and the commit.
        try node.store.write {
          try node.base.advance()
          try append()
        }
      } else {
        try append()
      }
    } catch {
      for (index, _, _) in writes where results[index].isStored { results[index] = outcome(of: error) }
      // The reads below must see the stored state, not the state that failed to commit.
      try? node.base.refresh()
    }
    var storedWrites = StoredWriteAnswers(self)
    for (index, _, _) in writes where calls[index].options.consistency == .current {
      if case .reply(let reply) = results[index] { results[index] = storedWrites.outcome(of: calls[index], reply) }
    }
    var byteCount = 0
    for (index, answer) in reads {
      do {
        guard byteCount < replyByteCount else { throw Wait.yield }
        let call = calls[index]
        let reply =
          try node.base.reading {
            try ConsistencyGuard(service: self, call: call).requireState()
            return try call.isReport ? nil : answer(self, call)
          } ?? answer(self, call)
        byteCount += reply.count
        results[index] = .reply(reply)
      } catch {
        results[index] = outcome(of: error)
      }
    }
    return zip(calls, results).map { call, outcome in
      guard case .failed(let failure) = outcome else { return outcome }
      return ConsistencyGuard(service: self, call: call).checkingSchema(failure)
    }
  }

  /// Runs `body` with the caller's remaining work budget for this batch, in records and KiB read: about 10 ms in
  /// all. Callers without a key share one budget.
  package func share<R>(of caller: Fixed32 = Fixed32(), _ body: (inout Int) throws -> R) rethrows -> R {
    var work = shares[caller] ?? 512
    defer { shares[caller] = work }
    return try body(&work)
  }

  /// Whether the database has programs, and no indexer is of a kind that signs only changes.
  func indexersSignAllValues() throws -> Bool {
    try !node.definition().programs.isEmpty
      && node.base.activeIndexers.allSatisfy { try $0 == node.localKey || (card ?? node.card)($0)?.capabilities != nil }
  }

  private func handler(of call: Call) throws -> MethodHandler {
    if let handler = call.handler { return handler }
    if let handler = MethodHandler.common[call.method], call.method != "node-status" || describe != nil {
      return handler
    }
    let (definition, ofRegistry) = (
      try node.definition(), call.method == ModelOperation.method ? .changeModel : MethodHandler.registry[call.method]
    )
    if definition.isRegistry, let ofRegistry { return ofRegistry }
    if call.method == DatabaseMethod.describe.name, node.base.info.members == 0 {
      throw Wait.blocks("The node has not yet received the first log entry, which defines the database")
    }
    let method = definition.method(call.method)
    if ofRegistry != nil, method == nil || (try? MethodHandler.json(call.value))?.object == nil {
      throw RegistryFailure.refused(
        "This is the database \(definition.name), not a registry; it has these methods, which take JSON: "
          + definition.methodNames.joined(separator: ", "), .otherSchema)
    }
    guard let method else { throw RegistryFailure.unknownMethod(call.method) }
    return MethodHandler(method, of: definition)
  }

  private func admit(_ call: Call, _ right: RegistryRights.Need) throws -> MethodHandler {
    let handler = try node.base.reading { try self.handler(of: call) }
    let need = (call.handler == nil ? RegistryMethod.named(call.method)?.need : nil) ?? (call.writes ? .write : .read)
    guard right.includes(need) || NodeMethod(rawValue: call.method)?.isOpenToStrangers == true else {
      if notesNames, case .write(let operations, _) = handler, call.value.count <= Self.maximumOperationSize {
        // A dry run collects the name for the audit log. It is refused at the first name.
        var trial = WriteBatch(self, isReadingOnly: false, trying: node.records)
        trial.context = WriteBatch.CallContext(Grant(.read), notes: call.state)
        try? node.base.reading { try operations(&trial, call.value) }
      }
      throw RegistryFailure.refused(refusalText(call.caller, "Not authorized"), .notAuthorized)
    }
    guard need == .read || call.value.count <= Self.maximumOperationSize else {
      throw RegistryFailure.refused(
        "The request has \(call.value.count) bytes, but the limit is \(Self.maximumOperationSize)", .tooLarge)
    }
    try ConsistencyGuard(service: self, call: call).check(need)
    return handler
  }

  func status() throws -> Status { try node.status(peers: peerCount, software: software) }

  private func outcome(of error: any Error) -> Outcome {
    let error = (error as? WriteBatch.Failed)?.cause ?? error
    // The base can begin a recovery while it appends.
    guard case AutobaseError.notWritable = error, node.base.isRecovering else { return Outcome(error) }
    return Outcome(AppendRefusal(state: .recovering))
  }
}

extension CallOptions {
  /// Whether these options can make a plain put depend on the stored records.
  fileprivate var mayLookAtRecords: Bool { countsOnce || consistency == .settled }
}

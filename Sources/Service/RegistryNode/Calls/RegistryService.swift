import Autobase
public import ByteCoding
import Corestore
public import Registry

/// Answers batches of calls to a registry node; see ``RegistryNode`` for the order of commits and replies.
public final class RegistryService {
  public struct Call: Sendable {
    /// The public key that the caller has proved.
    public var caller: Fixed32
    public var method: String
    public var value: [UInt8]
    /// Whether the caller connects from this machine.
    public var isLocal: Bool
    /// The right that the caller has proved in another way than by its key, such as a token; nil for none.
    public var provenRight: RegistryRights.Need?
    /// What must hold for a call that writes; nil for nothing.
    public var condition: EntryCondition?
    /// Whether the caller has gone or given up. The node then drops a call that writes: the caller may have repeated it
    /// at another node, and made newer calls that it would undo.
    package var isAbandoned: @Sendable () -> Bool = { false }
    /// Set by an owner that makes the call again after a postponement. Only then is a long call answered in parts.
    package var progress: CallProgress?
    /// Answers the call instead of a method, which then only names it.
    var answer: MethodHandler.Answer?

    public init(caller: Fixed32, isLocal: Bool = false, method: String, value: [UInt8]) {
      self.caller = caller
      self.isLocal = isLocal
      self.method = method
      self.value = value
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
      self.answer = { service, _ in try answer(service) }
    }
  }

  public let node: RegistryNode
  public let rights: RegistryRights
  /// Number of connected peers, reported by `status`.
  public var peerCount: UInt64 = 0
  /// Whether the node of a writer is known to be down. By default no node is, since nothing here listens for them.
  public var isSilent: (Fixed32) -> Bool = { _ in false }
  /// Returns the reply to `node-status`, a JSON object. Nil when no ``NodeDriver`` runs the node.
  public var describe: (() throws -> [UInt8])?
  /// Returns the members that may not know an operation, which is then refused. Nil when the caller checks this
  /// itself.
  public var membersInDoubt: ((RegistryOperation) throws -> MembersInDoubt?)?
  /// Name and version of the program, reported by `status`.
  public let software: String?

  /// What each caller may still read in this batch; see ``share(of:_:)``.
  private var shares: [Fixed32: Int] = [:]

  /// The largest request of a call that writes, in bytes. A log block may be larger, but no entry needs to be.
  public static let maximumOperationSize = RegistryMethod.maximumWriteSize

  public init(_ node: RegistryNode, rights: RegistryRights, software: String? = nil) {
    self.node = node
    self.rights = rights
    self.software = software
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
    var results = [Result<[UInt8], RegistryFailure>](repeating: .success([]), count: calls.count)
    var reads: [(index: Int, answer: MethodHandler.Answer)] = []
    var writes: [(index: Int, operations: MethodHandler.Operations)] = []
    var looksAtEntries = false
    shares = [:]
    for (index, call) in calls.enumerated() {
      do throws(RegistryFailure) {
        if let answer = call.answer {
          reads.append((index, answer))
          continue
        }
        switch try admit(call) {
        case .read(let answer): reads.append((index, answer))
        case .write(let operations, let looks):
          writes.append((index, operations))
          looksAtEntries = looksAtEntries || looks
        }
        looksAtEntries = looksAtEntries || call.condition != nil
      } catch {
        results[index] = .failure(error)
      }
    }

    func append() throws {
      var batch = WriteBatch(self, isReadingOnly: isReadingOnly)
      for (index, operations) in writes {
        // Any other error fails all calls: skipping only this one would change the order of the operations.
        do {
          if calls[index].isAbandoned() { throw RegistryFailure.abandoned }
          if let condition = calls[index].condition { try condition.check(batch.entry(condition.name)) }
          try batch.append(operations(&batch, calls[index].value))
        } catch let error as RegistryFailure {
          results[index] = .failure(error)
        }
      }
      if isReadingOnly { throw RegistryFailure.writtenByOthers }
      let operations = batch.operations.map { $0.encoded() }
      if operations.isEmpty { try node.base.advance() } else { try node.base.append(operations) }
    }

    do throws(RegistryFailure) {
      try attempt {
        guard looksAtEntries, !isReadingOnly else { return try append() }
        // One transaction, so that no other process changes the entries between reading them and the commit.
        try node.store.write {
          try node.base.advance()
          try append()
        }
      }
    } catch {
      for (index, _) in writes { results[index] = results[index].flatMap { _ in .failure(error) } }
      // The reads below must see the stored state, not the state that failed to commit.
      try? node.base.refresh()
    }
    var byteCount = 0
    for (index, answer) in reads {
      results[index] = Result { () throws(RegistryFailure) in
        guard byteCount < replyByteCount else { throw .repliesAreLarge }
        let reply = try attempt { try node.base.reading { try answer(self, calls[index]) } }
        byteCount += reply.count
        return reply
      }
    }
    return results
  }

  /// Lends out the work that a caller may still cause in this batch, in the unit of ``EntryScan``: about 10 ms in all.
  /// Callers without a key share one amount.
  package func share<R>(of caller: Fixed32 = Fixed32(), _ body: (inout Int) throws -> R) rethrows -> R {
    var work = shares[caller] ?? 512
    defer { shares[caller] = work }
    return try body(&work)
  }

  private func admit(_ call: Call) throws(RegistryFailure) -> MethodHandler {
    guard let method = RegistryMethod.named(call.method), let handler = MethodHandler.all[method.name],
      method.reply != .json || describe != nil
    else {
      throw .unknownMethod(call.method)
    }
    let isAllowed =
      call.provenRight.map { $0.includes(method.need) }
      ?? rights.allow(call.caller, isLocal: call.isLocal, method.need)
    guard isAllowed else {
      throw .refused("Not authorized", code: "NOT_AUTHORIZED")
    }
    guard method.need == .read || call.value.count <= Self.maximumOperationSize else {
      throw .refused(
        "The request has \(call.value.count) bytes, more than \(Self.maximumOperationSize)", code: "TOO_LARGE")
    }
    return handler
  }

  func status() throws -> Status { try node.status(peers: peerCount, software: software) }

  private func attempt<R>(_ body: () throws -> R) throws(RegistryFailure) -> R {
    do { return try body() } catch AutobaseError.notWritable where node.base.isRecovering {
      throw .refused(
        "Not writable: the end of the node's log may be lost, and its peers have not yet confirmed where it ends",
        code: "NOT_WRITABLE")
    } catch {
      throw RegistryFailure(error)
    }
  }
}

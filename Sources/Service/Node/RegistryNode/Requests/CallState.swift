import Autobase
import CompactEncoding
package import JSON
import QueryExecutor
import Registry

/// The state of a call across its suspensions. Its handler runs again from the start at each wake-up, so scan positions and
/// signing goals are kept here. Only handlers change it, which ``RequestScheduler`` runs on the event loop.
package final class CallState: @unchecked Sendable {
  /// The query of a list call, with the position that its scan has reached.
  var executor: QueryExecutor?
  /// The state that ``executor`` reads.
  var queriedState: ChangePosition.State?
  var hasAwaitedLastingState = false
  /// How far the answer to a call with the consistency `current` holds; nil for other calls, and while that is open.
  package internal(set) var standing: MarkedReply.Standing?
  /// The state that a read with the consistency `current` shows; nil while that is open.
  package internal(set) var shown: Consistency?
  /// The log entry of a write with that consistency, from the moment it is added until the batch is committed.
  var placedWrite: StoredWriteAnswers.Write?
  /// The signed length at which the call has found no changes.
  var knownLength: UInt64?
  private var goal: SigningGoal?
  /// The log of the node whose writes are waited for.
  private var writer: Fixed32?
  /// The entry of that log that a ticket names, or the last one in the status of another node.
  private var entry: Checkout?
  private var isOfTicket = false
  /// The ``QuorumRead`` that the call waits for.
  var question: UInt64?
  var isAboutMembers = false
  /// Whether the call has stopped waiting for a quorum that cannot be reached, or has not answered in time.
  var hasGivenUpOnQuorum = false
  /// Whether the call fails without a majority, and so waits for one longer than its consistency would.
  var insistsOnQuorum = false
  /// Whether the call goes on when no majority answers in time, instead of failing.
  var continuesWithoutQuorum = false
  /// Whether the call has stored its write under an id, and waits for the outcome.
  var hasStored = false
  /// Whether a call that can do without signatures has stopped waiting for them.
  var hasGivenUpOnOutcome = false
  /// The ticket that such a write has got instead.
  package internal(set) var undecided: Ticket?
  /// Whether the node's own records refuse the write of that ticket.
  package internal(set) var expectsRefusal = false
  /// The original failure of a write whose refusal was stored under its id. It says more than the stored refusal.
  var ownRefusal: RegistryFailure?
  /// Whether the answer is that of an earlier call under the same key.
  package internal(set) var isReplay = false
  /// The names that a write touches, for the audit log.
  package internal(set) var names: [JSON] = []
  package internal(set) var operation: String?
  /// The versions, branches and tags that a model operation names, for the audit log.
  package internal(set) var request: JSON?
  /// Whether the caller has only asked whether it may write.
  package internal(set) var isTrial = false

  package init() {}

  /// The log entry whose ticket the call asks about.
  var awaitedEntry: Checkout? { isOfTicket ? entry : nil }

  /// The bytes to send for the reply of a call with these options.
  package func bytes(of reply: [UInt8], _ options: CallOptions) -> [UInt8] {
    options.hasMarkedReply ? MarkedReply(standing ?? .final, reply).bytes : reply
  }

  /// Makes ``isSigned(by:)`` wait for one write.
  ///
  /// - Parameter isCompared: whether the indexers sign it even if it changes nothing.
  func follow(_ ticket: Ticket, isCompared: () throws -> Bool) rethrows {
    guard goal == nil else { return }
    let entry = Checkout(key: ticket.writer, length: ticket.length)
    (goal, writer) = (SigningGoal([entry], value: try isCompared() ? entry : nil), ticket.writer)
    (self.entry, isOfTicket) = (entry, true)
  }

  /// Makes ``isSigned(by:)`` wait for what a node had when it gave its status.
  func follow(_ status: Status, at node: RegistryNode) throws(RegistryFailure) {
    // A node that lacks its list of members still knows its own log.
    guard goal == nil, status.writers != nil || status.localKey != node.localKey else { return }
    guard status.baseKey == node.base.key, let writers = status.writers else {
      throw .refused(
        "The request must contain the status of a node of this registry, including the list of writers", .badRequest)
    }
    goal = SigningGoal(writers.filter { !$0.isRemoved }.map { Checkout(key: $0.key, length: $0.length) })
    writer = status.localKey
    guard writer != node.localKey else { return }
    entry = writers.first { $0.key == writer && !$0.isRemoved }.map { Checkout(key: $0.key, length: $0.length) }
  }

  /// Makes the next call of ``isSigned(by:)`` set a new goal from the node's state.
  func forgetGoal() { goal = nil }

  /// Whether the goal is final and signed. The default goal is all that the node had applied at the first call.
  package func isSigned(by node: RegistryNode) throws -> Bool {
    if goal == nil { (goal, writer) = (SigningGoal(node.base.info.heads), node.localKey) }
    let isRemoved = try writer.flatMap(node.base.member)?.isRemoved == true
    let isReached = try goal?.isReached(by: node.base) == true
    // The method `outcome` looks at the place of the write itself.
    if isReached, isOfTicket { return true }
    guard isReached || isRemoved else { return false }
    // The registry skips the entries of a writer that come after its removal in the final order.
    let fate = try entry.map(node.base.fate)
    guard isRemoved ? fate == .applied : fate != .skipped else {
      throw RegistryFailure.refused(
        "The node "
          + "\(isRemoved ? "is not a writer any more" : "was not a writer for a while"), so its latest stored "
          + "writes may not take effect", .notWritable)
    }
    return isReached
  }

  /// Like ``isSigned(by:)``, but confirms nothing while the node's log may have forked: votes name only a log position.
  func confirmsWrites(at node: RegistryNode) throws -> Bool {
    let isSigned = try isSigned(by: node)
    guard writer == node.localKey else { return isSigned }
    let state = node.logState
    if state == .refused || state == .frozen { throw RegistryFailure.twoHistories }
    return isSigned && state != .recovering
  }
}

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
  /// The signed length at which the call has found no changes.
  var knownLength: UInt64?
  private var goal: SigningGoal?
  /// The log of the node whose writes are waited for.
  private var writer: Fixed32?
  /// The ``QuorumRead`` that the call waits for.
  var question: UInt64?
  var isAboutMembers = false
  /// Whether it has waited for the answers in vain, since signing depends on indexers that do not answer.
  var hasGivenUpOnQuorum = false
  /// Whether the call goes on when no majority answers in time, instead of failing.
  var continuesWithoutQuorum = false
  /// Whether the call has stored its write under an id, and waits for the outcome.
  var hasStored = false
  /// The node's own words for a refusal that it has stored like that.
  var ownRefusal: RegistryFailure?
  /// Whether the answer is that of an earlier call under the same key.
  package internal(set) var isReplay = false
  /// For a call that writes: what it is about, and the operation if its method takes several.
  package internal(set) var names: [JSON] = []
  package internal(set) var operation: String?
  /// For an operation about versions: which of them, and which branches and tags.
  package internal(set) var request: JSON?
  /// Whether the caller has only asked whether it may write.
  package internal(set) var isTrial = false

  package init() {}

  /// Makes ``isSigned(by:)`` wait for one write.
  ///
  /// - Parameter isCompared: whether the indexers sign it even if it changes nothing.
  func follow(_ ticket: Ticket, isCompared: () throws -> Bool) rethrows {
    guard goal == nil else { return }
    let entry = Checkout(key: ticket.writer, length: ticket.length)
    (goal, writer) = (SigningGoal([entry], value: try isCompared() ? entry : nil), ticket.writer)
  }

  /// Makes ``isSigned(by:)`` wait for what a node had when it gave its status.
  func follow(_ status: Status, at node: RegistryNode) throws(RegistryFailure) {
    // A node that lacks its list of members still knows its own log.
    guard goal == nil, status.writers != nil || status.localKey != node.localKey else { return }
    guard status.baseKey == node.base.key, let writers = status.writers else {
      throw .refused("The status names no writers of this registry", .badRequest)
    }
    goal = SigningGoal(writers.filter { !$0.isRemoved }.map { Checkout(key: $0.key, length: $0.length) })
    writer = status.localKey
  }

  /// Makes ``isSigned(by:)`` wait for what the node has at the next question.
  func forgetGoal() { goal = nil }

  /// Whether all that the node had applied at the first question is final and signed.
  package func isSigned(by node: RegistryNode) throws -> Bool {
    if goal == nil { (goal, writer) = (SigningGoal(node.base.info.heads), node.localKey) }
    // The registry skips the entries of a writer that come after its removal in the final order.
    if let writer, try node.base.member(writer)?.isRemoved == true {
      throw RegistryFailure.refused(
        "The node is not a writer any more, so what it has stored last may not count", .notWritable)
    }
    return try goal?.isReached(by: node.base) == true
  }

  /// The same as an answer about writes. Votes name only a place in a log, which says nothing if the log has two histories.
  func confirmsWrites(at node: RegistryNode) throws -> Bool {
    let isSigned = try isSigned(by: node)
    guard writer == node.localKey else { return isSigned }
    if node.isRefusedClone || node.base.local?.hasConflict == true { throw RegistryFailure.twoHistories }
    return isSigned && !node.base.isRecovering
  }
}

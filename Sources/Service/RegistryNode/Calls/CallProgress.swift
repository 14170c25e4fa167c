import Autobase
import ByteCoding
import Registry
import RegistryCalls

/// What a call has achieved that is made again until it has its answer. Use it on the thread of the node.
package final class CallProgress: @unchecked Sendable {
  private var scan: EntryScan?
  private var goal: SigningGoal?

  package init() {}

  /// The reply to `list-entries`.
  ///
  /// - Throws: ``RegistryFailure/repliesAreLarge`` when the work is used up before.
  func list(_ request: ListRequest, in view: RegistryView, work: inout Int) throws -> ListResponse {
    if scan == nil { scan = EntryScan(request) }
    guard let page = try scan?.advance(in: view, work: &work) else { throw RegistryFailure.repliesAreLarge }
    return page
  }

  /// Whether all that the node had applied at the first question is final and signed.
  package func isSigned(by node: RegistryNode) throws -> Bool {
    // The registry skips the entries of a writer that come after its removal in the final order.
    if let key = node.localKey, try node.base.member(key)?.isRemoved == true {
      throw RegistryFailure.refused(
        "The node is not a writer any more, so what it has stored last may not count", code: "NOT_WRITABLE")
    }
    if goal == nil { goal = SigningGoal(node.base) }
    return try goal?.isReached(by: node.base) == true
  }
}

extension RegistryFailure {
  package static let notSigned = RegistryFailure.refused(
    "The node has stored its writes, but a majority of the indexers has not signed them yet",
    code: FailureCode.notSigned)

  static let abandoned = RegistryFailure.refused("The caller has given up", code: "ABANDONED")
}

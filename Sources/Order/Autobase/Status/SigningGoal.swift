import AutobaseOrder
import ByteCoding
import Hypercore

/// Tells when all values up to some nodes are final, and a quorum has signed the views with them.
///
/// The lengths of the views alone do not say it: a value that changes nothing yet may do so in another order.
package struct SigningGoal: Sendable {
  private enum Stage {
    /// Waits until the nodes are final. They were not at this indexed length.
    case final(lookedAt: UInt64?)
    /// Waits for the signatures of these lengths of the user views.
    case signed(lengths: [UInt64])
  }

  private var stage: Stage
  private let heads: [Checkout]
  private let value: Checkout?

  /// - Parameters:
  ///   - heads: the newest of the nodes to wait for, which need not have arrived yet.
  ///   - value: a node with a value that must also be in the signed part of the system view. If it has changed no view here,
  ///     only that shows that it has changed none at the others. See ``Autobase/signsAllValues``.
  package init(_ heads: [Checkout], value: Checkout? = nil) {
    (stage, self.heads, self.value) = (.final(lookedAt: nil), heads, value)
  }

  /// - Throws: `LogError.blockNotAvailable` while the records of members are missing after a fast-forward.
  package mutating func isReached(by base: Autobase) throws -> Bool {
    // After a failure of the store, the graph may lack the open nodes.
    guard base.lifeCycle == .current || base.lifeCycle == .seen else { return false }
    switch stage {
    case .final(let lookedAt):
      // An idle base ends with votes that never become final.
      let isIdle = base.linearizer.tip.valueCount == 0
      guard isIdle || lookedAt != base.indexedLength else { return false }
      let length = isIdle ? base.system.length : base.indexedLength
      guard try heads.allSatisfy({ try base.system.member($0.key, at: length)?.length ?? 0 >= $0.length }) else {
        stage = .final(lookedAt: base.indexedLength)
        return false
      }
      stage = .signed(lengths: base.userViews.map { base.indexedInfo.length(of: $0) })
      return try isReached(by: base)
    case .signed(let lengths):
      guard zip(base.userViews, lengths).allSatisfy({ $0.signedLength >= $1 }) else {
        // A base that has given way to the majority's views can have less that is final than before.
        guard zip(base.userViews, lengths).contains(where: { base.indexedInfo.length(of: $0) < $1 }) else {
          return false
        }
        stage = .final(lookedAt: nil)
        return try isReached(by: base)
      }
      guard let value, base.system.view.manifest.quorum > 0 else { return true }
      return try base.system.member(value.key, at: base.signedLength)?.length ?? 0 >= value.length
    }
  }
}

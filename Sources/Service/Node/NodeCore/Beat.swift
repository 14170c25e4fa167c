/// The multiples of a period on the node's clock.
///
/// A node that returns after a long time has several chores that each work in short steps, such as keeping replicas and
/// fetching history. If each counted its pause from its own last step, each would wake the node separately. Steps that fall
/// on the beat share one wake-up.
package struct Beat {
  private let period: UInt64

  package init(milliseconds: UInt64) { period = max(milliseconds, 1) }

  package func last(upTo time: UInt64) -> UInt64 { time - time % period }

  package func first(from time: UInt64) -> UInt64 { time > .max - period ? time : last(upTo: time + period - 1) }
}

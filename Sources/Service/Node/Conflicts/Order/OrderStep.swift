import AutobaseOrder
import ByteCoding
import HypercoreCrypto

/// What lies between two states of a ``SignedOrder``: an atomic batch, and before it the ignored entries that it is the
/// first to have seen.
struct OrderStep {
  let before: OrderState
  let after: OrderState
  private(set) var applied: [Checkout] = []
  private(set) var ignored: [Checkout] = []
  /// False if the batch is only a vote.
  private(set) var hasValues = false

  init(from before: OrderState, to after: OrderState, in order: any SignedOrder) throws {
    (self.before, self.after) = (before, after)
    for (writer, length) in after.lengths.filter({ $1 > before.lengths[$0] ?? 0 }).sorted(by: { $0.key < $1.key }) {
      let entries = ((before.lengths[writer] ?? 0) + 1...length).map { Checkout(key: writer, length: $0) }
      var start = entries.count
      if entries.last == after.heads.last, !before.removed.contains(writer) {
        // A writer that was added again may have earlier batches, from the time in between.
        start = try entries.firstIndex { try order.message($0).batch > length - $0.length } ?? start - 1
        applied = Array(entries[start...])
        hasValues = try applied.count > 1 || order.message(applied[0]).value != nil
      }
      ignored += entries[..<start]
    }
  }

  /// The blocks of the view that the batch has made.
  var blocks: Range<UInt64> { min(before.viewLength, after.viewLength)..<after.viewLength }
}

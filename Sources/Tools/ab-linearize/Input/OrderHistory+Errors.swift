import Autobase
import GraphDrawing
import ToolKit

extension Autobase {
  /// The order of all nodes. Warns when the store does not hold the base from its beginning.
  func drawnHistory(_ keptBytes: Int) throws -> OrderHistory {
    let history = try orderHistory(keptBytes: keptBytes)
    warnOfLateStart(at: history.systemLength)
    return history
  }
}

func warnOfLateStart(at systemLength: UInt64) {
  guard systemLength > 0 else { return }
  Messages.warning(
    "this store lacks the oldest writes, so places are counted from a later state, at system length "
      + "\(systemLength)")
}

extension OrderHistory {
  func noPlace(_ node: Checkout, _ names: NodeNames) -> ToolError {
    if isBeforeStart(node) {
      return ToolError(
        .negative, "\(names(node)) is final in a place before the first one here",
        hint: "a store that has the base's oldest log entries can show that place")
    }
    guard let gap = gaps.first(where: { $0.node.key == node.key && $0.node.length <= node.length }) else {
      return ToolError(.negative, "\(names(node)) is not here")
    }
    if let unstored = gap.unstored {
      return ToolError(
        .temporary, "\(names(node)) has no place: \(names(Checkout(key: node.key, length: unstored))) is not here",
        hint: "\(here: "hc-log replicate") fetches it from peers")
    }
    guard let missing = gap.missing else {
      return ToolError(
        .negative, "\(names(node)) has no place: nothing of its log is read from length \(gap.node.length) on",
        hint: "the atomic batch there is incomplete, or its block is not a message of this base")
    }
    return ToolError(
      .negative, "\(names(node)) has no place yet: \(names(gap.node)) waits for \(names(missing))")
  }
}

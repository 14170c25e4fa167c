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
    "the order omits the oldest writes, because this store lacks them; place numbers count only the log "
      + "entries that were ordered after the system log reached the length \(systemLength)")
}

extension OrderHistory {
  func noPlace(_ node: Checkout, _ names: NodeNames) -> ToolError {
    if isBeforeStart(node) {
      return ToolError(
        .negative,
        "cannot show the place of the log entry \(names(node)): it is final, "
          + "but this store lacks that older part of the order",
        hint: "a store that has the base's oldest log entries can show that place")
    }
    guard let gap = gaps.first(where: { $0.node.key == node.key && $0.node.length <= node.length }) else {
      return ToolError(.negative, "the log entry \(names(node)) is not stored here")
    }
    if let unstored = gap.unstored {
      return ToolError(
        .temporary,
        "cannot place \(names(node)) in the order, because the log entry "
          + "\(names(Checkout(key: node.key, length: unstored))) is not stored here",
        hint: "\(here: "hc-log replicate") fetches the missing log entry from peers")
    }
    guard let missing = gap.missing else {
      return ToolError(
        .negative,
        "cannot place \(names(node)) in the order, because its writer's log "
          + "is unusable from log entry \(gap.node.length) on",
        hint: "log entry \(gap.node.length) is part of an incomplete atomic batch, or is not valid in this base")
    }
    return ToolError(
      .negative,
      "cannot place \(names(node)) in the order yet: the log entry "
        + "\(names(gap.node)) is waiting for \(names(missing))")
  }
}

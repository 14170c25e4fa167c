import Autobase
import HypercoreCrypto
import ToolKit

/// Reports nodes without a position in the order.
enum LeftOver {
  /// Warns about each log that cannot be read to its end.
  ///
  /// - Parameters:
  ///   - unfinished: the first nodes of incomplete batches.
  ///   - command: one that fetches what is missing.
  /// - Throws: `NegativeAnswer` when there is any such log.
  static func report(_ gaps: [NodeOrder.Gap], unfinished: [Checkout] = [], fetchedBy command: String? = nil) throws {
    for gap in gaps { Messages.warning(text(gap)) }
    for node in unfinished { Messages.warning(unreadable(text(node))) }
    if let command, gaps.contains(where: { $0.missing != nil }) {
      Messages.hint("\(command) fetches the logs of all writers")
    }
    if !gaps.isEmpty || !unfinished.isEmpty { throw NegativeAnswer() }
  }

  static func text(_ gap: NodeOrder.Gap) -> String {
    let node = text(gap.node)
    if let missing = gap.missing { return "\(node) depends on \(text(missing)), which is not in the input" }
    if let unstored = gap.unstored {
      return "cannot order \(node) or the later entries of that log, because block \(unstored - 1) is not stored here"
    }
    return unreadable(node)
  }

  private static func text(_ node: Checkout) -> String {
    "log entry \(node.length) of \(KeyIdentifier.encode(node.key))"
  }

  private static func unreadable(_ node: String) -> String {
    "cannot order \(node): either it refers to other log entries in an invalid way, "
      + "or some log entries that were appended with it are missing"
  }
}

import Conflicts
import Registry
import ToolKit

/// The conflicts that `--id` names, each by the beginning of its id. Without that option, all conflicts are chosen.
struct ConflictChoice {
  static let minimumLength = 6

  private let prefixes: [String]
  private var found: [String: ConflictID] = [:]

  init(_ prefixes: [String]) { self.prefixes = prefixes.map { $0.lowercased() } }

  /// Whether a conflict is chosen. Call it once for each conflict.
  mutating func takes(_ mark: ConflictMark) throws(ToolError) -> Bool {
    for prefix in prefixes where "\(mark.id)".hasPrefix(prefix) {
      if let other = found[prefix], other != mark.id {
        throw ToolError(
          .usage, "the id prefix \(prefix) is ambiguous: it matches the conflicts \(other) and \(mark.id)")
      }
      found[prefix] = mark.id
    }
    return prefixes.isEmpty || found.values.contains(mark.id)
  }

  func requireAllFound(isOpen: Bool) throws(ToolError) {
    guard let prefix = prefixes.first(where: { found[$0] == nil }) else { return }
    throw ToolError(
      .negative, "found no \(isOpen ? "open " : "")conflict with the id \(SafeText.word(prefix))",
      hint: "\(here: "ab-linearize conflicts") lists the conflicts with their ids and states")
  }
}

import ByteCoding
import Corestore
import HypercoreArchive
import StoreToolKit
import ToolKit

/// Checks the database of a backup, and reports damage.
final class Inspector {
  private let allowsDamage: Bool
  private let options: OutputOptions
  private let hints: ([String]) throws -> [String]
  /// A line for each damaged part; empty before the check.
  private(set) var damage: [String] = []
  /// The names or keys of the damaged logs.
  private(set) var logs: [String] = []

  /// - Parameter hints: what to do about damaged logs instead of allowing the damage.
  init(allowsDamage: Bool, _ options: OutputOptions, hints: @escaping ([String]) throws -> [String]) {
    self.allowsDamage = allowsDamage
    self.options = options
    self.hints = hints
  }

  func judge(_ inspection: StoreInspection) throws {
    for difference in inspection.schema {
      Messages.note("corrected SQLite's tables or indexes in the copy: \(difference)")
    }
    guard !inspection.damage.isEmpty else { return }
    try note(inspection.damage, in: inspection.store)
    guard !allowsDamage else {
      for text in damage { Messages.warning("\(text) is damaged") }
      return
    }
    throw ToolError(.integrity, "the store is damaged: \(summary)", hints: try hints(logs))
  }

  func unreadable(_ store: Corestore, _ path: String, _ detail: String) throws -> ToolError {
    try? note(store.cores().flatMap { try store.audit($0) }.filter { !$0.isSound }, in: store)
    return ToolError(
      .integrity, "\(path) is damaged (\(detail))" + (damage.isEmpty ? "" : ": \(summary)"),
      hints: [
        "--allow-damage saves what can be read; a store restored from such a backup fetches the rest from peers",
        "alternatively, restore the store from an undamaged backup",
      ])
  }

  private func note(_ audits: [LogAudit], in store: Corestore) throws {
    let names = try LogNames(store)
    for audit in audits {
      let name = names[audit.key] ?? options.text(audit.key)
      if !logs.contains(where: { $0.isExactly(name) }) { logs.append(name) }
      // A file is of more use than a block to somebody who looks for a good copy.
      let file = audit.damage.first { $0.text.hasPrefix("/") }.map { " (\(SafeText.line($0.text)))" }
      damage.append(audit.subject(in: name) + (file ?? ""))
    }
  }

  private var summary: String {
    damage.prefix(3).joined(separator: ", ") + (damage.count > 3 ? ", and \(damage.count - 3) more" : "")
  }
}

import CompactEncoding
import Conflicts
import HyperDB
import Hyperbee
import Registry
import ToolKit

/// Writes the requests that undo differences, one per line.
struct UndoWriter {
  private let definition: Definition
  private let opened: OpenView
  /// In the state that is to come back, and now.
  private let versions: [VersionTable]
  private var requests = UndoRequests { try Output.standard().line(Change.request($0)) }
  private var models: (first: String, count: Int)?
  /// How many records the requests bring back or delete.
  private(set) var recordCount = 0

  init(_ opened: OpenView, _ state: ViewState, _ specification: Specification, before: UInt64) throws {
    guard specification.isOfNode else {
      throw ToolError(
        .usage,
        "--undo cannot be used with a schema from --spec; it works only with the schema of a node's own database",
        hint: "leave out --spec")
    }
    (self.opened, definition) = (opened, specification.definition ?? .registry)
    versions = [before, state.length].map { VersionTable(state.database(specification, at: $0).bee) }
  }

  mutating func write(_ difference: DifferenceIterator.Difference) throws {
    guard let collection = definition.collection(difference.collection) else { return }
    try write(before: difference.left, after: difference.right, in: collection)
  }

  /// Nil stands for no record.
  mutating func write(before: Value?, after: Value?, in collection: RecordCollection) throws {
    // A put brings no versions back, and a delete would also take those that were published since.
    if collection.isEntries, before?["driveKey"] != after?["driveKey"], let name = (before ?? after)?["name"].string,
      try opened.read({ try versions.contains { try $0.has(name) } })
    {
      return models = (models?.first ?? name, (models?.count ?? 0) + 1)
    }
    recordCount += 1
    try requests.add(before: before, after: after, in: collection)
  }

  func finish() throws {
    try requests.finish()
    try Output.standard().flush()
    guard let models else { return }
    Messages.warning(
      "the undo skips \(counted(models.count, "model")), such as \(models.first), "
        + "because it cannot undo changes to a model's published versions")
    Messages.hint(
      "\(here: "hc-drive undelete NAME") restores a deleted model, and "
        + "\(here: "hc-drive tag") moves a model's branches")
  }

  /// The warning for records that look untouched, but are not.
  static func skipping(_ count: String) -> String {
    "the undo skips \(count) that somebody has since changed and set back; if that was the undo of a later mistake, pass --force"
  }

  /// - Parameters:
  ///   - length: that of the view before the changes.
  ///   - isOnly: whether the user has asked for this collection alone.
  static func refusal(ofDropped collection: RecordCollection, at length: UInt64, isOnly: Bool) -> ToolError {
    let name = collection.name.prefix { $0 != "~" }
    return ToolError(
      .refused, "cannot undo changes to the collection \(name), because it has since been dropped",
      hints: ["\(here: "hdb-view find \(name) --at \(length) --csv") prints the records that the collection had"]
        + (isOnly ? [] : ["to undo the changes to a collection that still exists, name it with --collection"]))
  }
}

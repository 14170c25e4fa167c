import HyperDB
import Registry
import ToolKit

/// The database at one length of a view, with the definition that held there.
struct Reading {
  let state: ViewState
  let length: UInt64
  let specification: Specification
  let database: HyperDB

  init(_ state: ViewState, at length: UInt64, _ specification: Specification) {
    (self.state, self.length, self.specification) = (state, length, specification)
    database = state.database(specification, at: length)
  }

  /// Whether an index has all records yet.
  func isComplete(_ range: RecordRange) throws -> Bool {
    try specification.definition.map { try !DatabaseView(database, $0).isIncomplete(for: range) } ?? true
  }

  func incomplete(_ entry: SpecificationEntry) -> ToolError {
    ToolError(
      .temporary, "the index \(entry.name) is new, and does not have all older records at length \(length)",
      hints: [
        "`hdb-view scan \(entry.collection.name)` reads all records",
        "`registry-admin schema set` adds them; if it was interrupted, run it again with the present description",
      ])
  }
}

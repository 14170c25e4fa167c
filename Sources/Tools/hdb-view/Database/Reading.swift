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

  /// Refuses to search an index that does not have all records yet.
  func checkIsComplete(_ entry: SpecificationEntry) throws {
    guard let definition = specification.definition, let collection = definition.collection(entry.collection.fullName),
      collection.index(entry.name)?.isNewest == true,
      try DatabaseView(database, definition).incompleteCollections().contains(where: { $0 === collection })
    else { return }
    throw ToolError(
      .temporary, "the index \(entry.name) is new, and does not have all older records at length \(length)",
      hints: [
        "`hdb-view scan \(collection.name)` reads all records",
        "`registry-admin schema set` adds them; if it was interrupted, run it again with the present description",
      ])
  }
}

import HyperDB
import QueryExecutor
import QueryIndex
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

  /// The records with their schema; nil for a database of another program.
  var view: DatabaseView? {
    specification.isOfNode ? DatabaseView(database, specification.definition ?? .registry) : nil
  }

  /// The node's query index, if its files match this state.
  func queryIndex() -> QueryExecutor.Index? {
    guard let folder = state.indexFolder, let view else { return nil }
    return try? QueryIndex.load(from: folder, for: view, cut: state.cut, treeHash: state.treeHash).map {
      ($0, try view.definition())
    }
  }

  func incomplete(_ entry: SpecificationEntry) -> ToolError {
    ToolError(
      .temporary,
      "the index \(entry.name) is new, and some older records have not been "
        + "added to it yet (as of view length \(length))",
      hints: [
        "\(here: "hdb-view scan \(entry.collection.name)") reads all records without the index",
        "\(here: "registry-admin schema set") adds the older records to the index; if "
          + "it was interrupted, run it again with the current schema",
      ])
  }
}

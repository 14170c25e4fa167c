import HyperDB
import JSON

extension ChangeIterator.Change {
  /// The change as `hdb-view history --json` and `hdb-view watch --json` print it.
  func json() throws -> JSON {
    [
      "seq": .integer(Int64(sequence)), "op": kind == .insert ? "put" : "del", "collection": .string(collection),
      "value": try EntryForm.json(value),
    ]
  }
}

package import Definitions
package import HyperDB
package import JSON
import Registry

extension ChangeIterator.Change {
  /// The change as `hdb-view history --json` and `hdb-view watch --json` print it.
  package func json(in definition: Definition) throws -> JSON {
    func record() throws -> JSON {
      let form = try definition.collection(named: .string(collection))
      return try kind == .insert ? form.json(value) : form.keyJSON(value)
    }
    return [
      "seq": .integer(Int64(sequence)), "op": kind == .insert ? "put" : "del", "collection": .string(collection),
      "value": try (definition.isRegistry ? ModelChanges.json(of: self) : nil) ?? record(),
    ]
  }
}

package import Definitions
package import HyperDB
package import JSON
import Registry

extension ChangeIterator.Change {
  /// The change as `hdb-view history --json` and `hdb-view watch --json` print it.
  package func json(in definition: Definition) throws -> JSON {
    func record() throws -> JSON {
      let form = try definition.historicCollection(collection) ?? definition.collection(named: .string(collection))
      return try kind == .insert ? form.json(value) : form.keyJSON(value)
    }
    return [
      "seq": .integer(Int64(sequence)), "op": kind == .insert ? "put" : "del", "collection": .string(collection),
      "value": try (definition.isRegistry ? ModelChanges.json(of: self) : nil) ?? record(),
    ]
  }
}

extension ChangeCursor.Event {
  package func json(in definition: Definition) throws -> JSONObject {
    json(change: try change?.json(in: definition).object)
  }

  /// - Parameter change: the JSON fields that describe the change, if the event has one.
  package func json(change: JSONObject?) -> JSONObject {
    var object = change ?? JSONObject([("op", "truncate"), ("length", .integer(Int64(position.length)))])
    if isUnchanged { object["unchanged"] = .bool(true) }
    return object
  }
}

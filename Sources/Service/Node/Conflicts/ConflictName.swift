package import Database
package import JSON

/// What a report says about a conflict: its id, and its record or else its operation.
package struct ConflictName: Sendable {
  package let id: ConflictID
  /// Nil for a refused write that does not consist of exactly one change.
  package let record: (collection: String, key: JSON)?
  let operation: String
  let definition: Definition

  package var subject: String {
    record.map { "\($0.collection) \(withDatesAsText($0.key, of: $0.collection))" } ?? operation
  }

  /// A key, a record or a patch of the conflict, for people.
  package func withDatesAsText(_ record: JSON, of collection: String) -> JSON {
    definition.collection(collection)?.withDatesAsText(record) ?? record
  }

  package var members: [(String, JSON)] {
    [("id", .string("\(id)"))] + (record.map { [("collection", .string($0.collection)), ("key", $0.key)] } ?? [])
  }
}

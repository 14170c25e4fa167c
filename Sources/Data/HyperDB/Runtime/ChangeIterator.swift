public import CompactEncoding
package import Hyperbee
import IndexEncoder

/// Inserts and deletes of records in the order of the log. Changes of indexes are skipped.
///
/// The id at the start of the key identifies the collection. Unlike in the reference implementation, this also works
/// for ids from 252 on.
public struct ChangeIterator {
  /// A record that was inserted or deleted.
  public struct Change: Sendable, Hashable {
    /// The kinds of changes.
    public enum Kind: String, Sendable { case insert, delete }

    /// The kind of the change.
    public let kind: Kind
    /// The block that holds the change.
    public let sequence: UInt64
    /// The full name of the collection.
    public let collection: String
    /// The record; for a delete, only its key fields.
    public let value: Value

    package init(kind: Kind, sequence: UInt64, collection: String, value: Value) {
      (self.kind, self.sequence, self.collection, self.value) = (kind, sequence, collection, value)
    }
  }

  /// What the owner of a database knows about its log.
  package struct Extras {
    package var past: HistoryIterator.Past?
    /// Reads a block that belongs to no collection.
    package var other: ((HistoryIterator.Change) throws -> Change?)?

    package init(past: HistoryIterator.Past? = nil) { self.past = past }
  }

  package var extras = Extras() { didSet { history.past = extras.past } }

  private let schema: DatabaseSchema
  private var history: HistoryIterator
  private var remaining: Int

  init(_ schema: DatabaseSchema, _ history: HistoryIterator, limit: Int?) {
    self.schema = schema
    self.history = history
    remaining = limit.flatMap { $0 < 0 ? nil : $0 } ?? Int.max
  }

  /// Returns the next change; nil at the end. A live iterator also returns nil when it has caught up with the log.
  public mutating func next() throws -> Change? {
    while remaining > 0, let change = try history.next() {
      var reader = IndexKeyReader(change.entry.key)
      guard let id = try? reader.uint(), let position = schema.identifiers[id] else {
        guard let other = try extras.other?(change) else { continue }
        remaining -= 1
        return other
      }
      let plan = schema.collections[position]
      remaining -= 1
      let value: Value
      if let stored = change.entry.value {
        value = .object(try plan.decode(key: change.entry.key, value: stored).record)
      } else {
        value = try plan.decode(key: change.entry.key)
      }
      return Change(
        kind: change.kind == .put ? .insert : .delete, sequence: change.entry.sequence, collection: plan.name,
        value: value)
    }
    return nil
  }

  /// Returns all remaining changes; for a live iterator those that are in the log already.
  public consuming func collect() throws -> [Change] {
    var changes: [Change] = []
    while let change = try next() { changes.append(change) }
    return changes
  }
}

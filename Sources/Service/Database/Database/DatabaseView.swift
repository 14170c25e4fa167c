package import CompactEncoding
@_exported public import Definitions
package import HyperDB
package import Hyperbee
package import Hypercore
import IndexEncoder

/// The records of a database in its log, read by the definition that the log itself holds.
///
/// Beside the keys of HyperDB, the bee has *notes*, whose keys are `fb` ‖ a name. They are in the view so that
/// reordering, fast-forward and readers need nothing else to get them.
///
/// | note | value |
/// |---|---|
/// | `definition` | the text of the ``Definition`` |
/// | `reindex/ID` | for a collection with records that new indexes lack: the key up to which they have them; empty for a dropped index or collection with entries |
/// | `dropped/ID` | the length of the view before that collection was dropped, in decimal |
/// | `refused/WRITER/LENGTH` | the ``WriteRefusal`` of that log entry |
/// | `once/…` | see ``IdempotencyTable`` |
/// | `reply/…` | see ``Replies`` |
/// | `resolved/ID`, `resolved` | how the conflict with that id has ended; the id of the conflict that has ended last |
/// | `setting/…`, `settings` | see ``SettingTable`` |
/// | `rewritten` | empty: the end of a `rewrite`, or of an `edit` that has mended an index |
/// | `model/…`, `moved/…`, `stand-in/…` | in the registry: see ``VersionTable`` |
package final class DatabaseView {
  package let bee: Hyperbee
  /// Told why the operation of a program is refused, where that says more than the note.
  package var onProgramFailure: ((Ticket, String) throws -> Void)?
  private let initial: Definition
  /// The database by the initial definition.
  package let initialDatabase: HyperDB
  /// The definition at the end of the log, and the block that holds it.
  private var current: (definition: Definition, database: HyperDB, block: UInt64?)
  /// The last one that was read at an earlier length.
  private var earlier: Definition?
  private var knowledge = Knowledge.none

  private enum Knowledge: Equatable {
    case none
    /// ``current`` is right while the log is as it was then.
    case asOf(length: UInt64, epoch: UInt64)
    case forGood
  }

  /// For tree nodes: all of about 40,000 records, or the upper levels of some million.
  package static let standardCacheByteCount = 20 << 20
  package static let notePrefix: UInt8 = 0xfb
  private static let definitionKey = key("definition")

  /// - Parameter initial: the definition of a log that holds none.
  package convenience init(_ log: any ReadableLog, initial: Definition, cacheByteCount: Int = standardCacheByteCount) {
    // Each unit is 1.5 KiB for lookups, and one node for ranges.
    let bee = Hyperbee(log, options: Hyperbee.Options(cachedNodes: max(2, cacheByteCount >> 11)))
    self.init(HyperDB(bee, initial.database, autoUpdate: true), initial)
    knowledge = .none
  }

  /// A view of a database whose definition does not change.
  package init(_ database: HyperDB, _ definition: Definition) {
    (bee, initial, initialDatabase) = (database.bee, definition, database)
    (current, knowledge) = ((definition, database, nil), .forGood)
  }

  // MARK: The definition

  /// Whether ``definition()`` answers without reading the log.
  package var knowsDefinition: Bool { knowledge == .forGood || knowledge == present }

  /// - Throws: ``CannotApply`` for a definition of a later format, and errors of the log.
  package func definition() throws -> Definition {
    if knowsDefinition { return current.definition }
    try bee.log.reading {
      let note = try bee.get(Self.definitionKey)
      let definition = try note.map { try load($0.value ?? []) } ?? initial
      if definition !== current.definition {
        earlier = current.definition
        current.database = note == nil ? initialDatabase : HyperDB(bee, definition.database, autoUpdate: true)
      }
      (current.definition, current.block) = (definition, note?.sequence)
      keepDefinition()
    }
    return current.definition
  }

  /// The definition when the log had this length, with the collections that this view still has under their names.
  package func definition(at length: UInt64) throws -> Definition {
    try storedDefinition(at: length).hiding(droppedIn: definition())
  }

  /// The definition when the log had this length. The first one holds from the start, unless it extends a registry.
  package func storedDefinition(at length: UInt64) throws -> Definition {
    let newest = try definition()
    guard newest.isChanged, let block = current.block, block >= length else { return newest }
    // Block 1 of a registry may lie inside a transaction.
    if newest.isRegistry, length < 2 { return initial }
    let note = try bee.at(max(length, 2)).get(Self.definitionKey)
    if note == nil, newest.isRegistry { return initial }
    earlier = try load(note?.value ?? [])
    return earlier ?? newest
  }

  private var present: Knowledge { .asOf(length: bee.log.length, epoch: bee.epoch) }

  /// States that the log still has the definition that was last read.
  func keepDefinition() {
    if knowledge != .forGood { knowledge = present }
  }

  func load(_ text: [UInt8]) throws(CannotApply) -> Definition {
    if let known = [current.definition, earlier].first(where: { $0?.text == text }), let known { return known }
    do { return try Definition(text: text) } catch { throw .schema("\(error)") }
  }

  // MARK: Records

  package func database() throws -> HyperDB {
    _ = try definition()
    return current.database
  }

  package func get(_ collection: RecordCollection, _ key: Value) throws -> Value? {
    try database().get(collection.fullName, key)
  }

  /// The database as it was when its log had `length` blocks, read by the newest definition; nil unless a transaction
  /// ended there.
  package func at(_ length: UInt64) throws -> DatabaseView? {
    try bee.log.reading {
      try endsTransaction(at: length) ? signed(length) : nil
    }
  }

  /// The same for a length at which an operation is known to have ended, such as a signed one.
  package func signed(_ length: UInt64) throws -> DatabaseView {
    let definition = try definition()
    return DatabaseView(HyperDB(bee.at(length), definition.database), definition)
  }

  package func endsTransaction(at length: UInt64) throws -> Bool {
    guard length > 1, length < bee.log.length else { return length <= bee.log.length }
    // The last block of a transaction belongs to a record or a note, never to an index. Ids take one byte.
    let first = try bee.get(sequence: length - 1).key.first.map(UInt64.init)
    guard try first == UInt64(Self.notePrefix) || definition().allCollections.contains(where: { $0.id == first }) else {
      return false
    }
    // A transaction can have several records.
    return try bee.endsBatch(at: length)
  }

  // MARK: Notes

  /// The collections whose newest indexes lack records, until the operation `reindex` has put them there.
  package func incompleteCollections() throws -> [RecordCollection] {
    try definition().collections.filter { try reindexed($0.id) != nil }
  }

  /// Whether the operation `reindex` has anything to do.
  package func needsReindex() throws -> Bool {
    try (definition().collections.map(\.id) + definition().droppedIDs).contains { try reindexed($0) != nil }
  }

  /// A block after which neither `reindex` nor `rewrite` has put a record again.
  package func endOfRepeats() throws -> UInt64 {
    try definition().isChanged ? bee.log.length : bee.get(Self.key("rewritten"))?.sequence ?? 0
  }

  /// Whether the index of a query lacks records.
  package func isIncomplete(for query: RecordRange) throws -> Bool {
    guard let index = query.index else { return false }
    // Queries are made by the signed definition, and this one may be newer.
    let dropped = try definition().collection(query.collection.fullName)?.droppedIndexes ?? []
    if dropped.contains(where: { $0.id == index.id }) { return true }
    guard !index.isOriginal, try reindexed(query.collection.id) != nil else { return false }
    return try index.isNewest || !wasFilledBeforeLastChange(query.collection)
  }

  /// A change of the definition can come while earlier indexes are being filled, and the note does not say which these are.
  private func wasFilledBeforeLastChange(_ collection: RecordCollection) throws -> Bool {
    guard let change = try bee.get(Self.definitionKey)?.sequence else { return false }
    do { return try bee.at(change).get(Self.key("reindex/\(collection.id)")) == nil } catch LogError.blockNotAvailable {
      // A compaction may have given up that state.
      return false
    }
  }

  /// For a collection, the key up to which its records are in all indexes: empty for none, nil for all.
  func reindexed(_ id: UInt64) throws -> [UInt8]? { try definition().isChanged ? note("reindex/\(id)") : nil }

  func setReindexed(_ id: UInt64, _ key: [UInt8]?) throws { try setNote("reindex/\(id)", key) }

  func setDefinition(_ definition: Definition) throws {
    try setNote("definition", definition.text)
    (earlier, knowledge) = (definition, .none)
    // Or ``keepDefinition()`` would keep the old one.
    _ = try self.definition()
  }

  func note(_ name: String) throws -> [UInt8]? { try bee.get(Self.key(name)).map { $0.value ?? [] } }

  func setNote(_ name: String, _ value: [UInt8]?) throws {
    if let value { try bee.put(Self.key(name), value) } else { try bee.delete(Self.key(name)) }
  }

  static func key(_ name: String) -> [UInt8] { [notePrefix] + name.utf8 }
}

extension Ticket {
  var noteName: String { "\(Hex.encode(writer.bytes))/\(length)" }
}

public import CompactEncoding
package import Database
package import Definitions
public import HyperDB
package import Hyperbee
public import Hypercore
import IndexEncoder
public import RegistryCalls

/// The database of a registry: its entries by name, drive key, type and owner.
public final class RegistryView {
  /// The same log, for any database.
  package let records: DatabaseView

  /// The underlying database.
  public let database: HyperDB

  /// Makes the registry's database in a log, which may be empty.
  public init(_ log: any ReadableLog) {
    records = DatabaseView(log, initial: .registry)
    database = records.initialDatabase
  }

  package convenience init(_ log: any ReadableLog, cacheByteCount: Int) {
    self.init(DatabaseView(log, initial: .registry, cacheByteCount: cacheByteCount))
  }

  /// One state of the registry's log.
  package convenience init(_ bee: Hyperbee) {
    self.init(DatabaseView(HyperDB(bee, Definition.registry.database), .registry))
  }

  package init(_ records: DatabaseView) { (self.records, database) = (records, records.initialDatabase) }

  /// The name of the view in a base.
  public static let name = "db-view"

  static let entries = RecordCollection.entries.fullName

  /// A copy that later changes do not affect.
  public func snapshot() throws -> RegistryView { RegistryView(DatabaseView(try database.snapshot(), .registry)) }

  /// The database as it was when its log had `length` blocks; nil unless a transaction ended there.
  public func at(_ length: UInt64) throws -> RegistryView? { try records.at(length).map { RegistryView($0) } }

  // MARK: Writing

  /// Inserts an entry, or replaces the one with the same name, in a transaction of its own. An unchanged entry appends
  /// nothing.
  public func put(_ entry: Entry) throws {
    try database.insert(Self.entries, entry.value, isStrict: true)
    try database.flush()
  }

  /// Deletes the entry with a name, if there is one, in a transaction of its own.
  public func delete(_ name: String) throws {
    try database.delete(Self.entries, Self.key(name))
    try database.flush()
  }

  // MARK: Reading

  /// The entry with a name; nil when there is none.
  public func get(_ name: String) throws -> Entry? {
    try database.get(Self.entries, Self.key(name)).flatMap { Entry($0) }
  }

  /// The entry of a drive; nil when there is none. If several entries have the same drive, the first by name.
  public func get(driveKey: Fixed32) throws -> Entry? {
    let filter = Value.object([("driveKey", .fixed32(driveKey))])
    return try database.findOne("\(Self.entries)-by-drive-key", .exactly(filter)).flatMap { Entry($0) }
  }

  /// All entries of a type, in the order of their names.
  public func entries(ofType type: String) throws -> [Entry] { try all("type", type) }

  /// All entries of an owner, in the order of their names. "" selects the entries without an owner.
  public func entries(ofOwner owner: String) throws -> [Entry] { try all("owner", owner) }

  /// The number of entries. Takes as long as reading all tree nodes; see ``EntryCount``.
  public func count() throws -> Int { try database.count(Self.entries) }

  private func all(_ field: String, _ text: String) throws -> [Entry] {
    try database.find("\(Self.entries)-by-\(field)", .exactly(.object([(field, .string(text))]))).collect()
      .compactMap { Entry($0) }
  }

  /// The size in bytes at which a page of entries ends.
  public static let maximumPageSize = RecordScan.maximumPageSize

  /// One page of the entries that pass all filters of a request, in the order of their names, and the name to continue
  /// from.
  ///
  /// A page ends at the limit of the request, at ``maximumPageSize``, or once the scan has checked its maximum of
  /// entries. So a page can have fewer entries than requested, or even none; more pages follow as long as `next` is set.
  ///
  /// - Parameter isWanted: a further filter.
  public func list(_ request: ListRequest, where isWanted: (Entry) -> Bool = { _ in true }) throws -> ListResponse {
    var (scan, work) = (RecordScan(request.plan.range), Int.max)
    let page = try scan.advance(in: database, work: &work) {
      Entry($0).map { request.wants($0) && isWanted($0) } == true
    }
    return page.map { ListResponse($0) } ?? ListResponse(entries: [])
  }

  private static let nameLayout = Record.Layout(["name"])

  package static func key(_ name: String) -> Value {
    .object(Record(layout: nameLayout, values: [.string(name)]))
  }
}

extension ListRequest {
  /// The plan whose range contains the requested entries, in the order of their names.
  package var plan: QueryPlan {
    // The filter that is likely to leave the fewest comes first.
    let filters: [(String, Value?)] = [
      ("driveKey", driveKey.map { .fixed32($0) }), ("owner", owner.map { .string($0) }),
      ("type", type.map { .string($0) }),
    ]
    var query = Query(.entries)
    (query.limit, query.reverse) = (effectiveLimit, reverse)
    for case (let path, let value?) in filters {
      if let field = try? query.collection.field(path) { query.bound(.eq, [(field, value)]) }
    }
    query.after = after.map { [(query.collection.key[0], .string($0))] }
    return query.plans[0]
  }
}

extension ListResponse {
  package init(_ page: RecordScan.Page) {
    self.init(entries: page.records.compactMap { Entry($0) }, next: page.last?["name"].string)
  }
}

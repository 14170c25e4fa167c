public import CompactEncoding
public import HyperDB
import Hyperbee
public import Hypercore
import IndexEncoder

/// The database of a registry: its entries by name, drive key, type and owner.
public final class RegistryView {
  /// The underlying database.
  public let database: HyperDB

  /// Makes the registry's database in a log, which may be empty.
  public init(_ log: any ReadableLog) {
    let bee = Hyperbee(log, options: Hyperbee.Options(cachedNodes: Self.cachedNodes))
    database = HyperDB(bee, RegistrySpecification.database, autoUpdate: true)
  }

  private init(_ database: HyperDB) { self.database = database }

  /// 15 MB for tree nodes: all of about 40,000 entries, or the upper levels of some million.
  private static let cachedNodes = 10_000

  /// The name of the view in a base.
  public static let name = "db-view"

  static let entries = "@registry/entry"
  private static let byDriveKey = "@registry/entry-by-drive-key"
  private static let byType = "@registry/entry-by-type"
  private static let byOwner = "@registry/entry-by-owner"

  /// A copy that later changes do not affect.
  public func snapshot() throws -> RegistryView { RegistryView(try database.snapshot()) }

  /// The database as it was when its log had `length` blocks; nil unless a transaction ended there.
  public func at(_ length: UInt64) throws -> RegistryView? {
    let log = database.bee.log
    return try log.reading {
      guard length <= log.length else { return nil }
      // The last block of a transaction belongs to a record, never to an index.
      if length > 1, length < log.length {
        let last = Bounds(gte: Int64(length) - 1, lt: Int64(length))
        if try database.changes(last).collect().isEmpty { return nil }
      }
      return RegistryView(HyperDB(database.bee.at(length), database.schema))
    }
  }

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
    try database.findOne(Self.byDriveKey, .exactly(Self.filter("driveKey", .fixed32(driveKey)))).flatMap { Entry($0) }
  }

  /// All entries of a type, in the order of their names.
  public func entries(ofType type: String) throws -> [Entry] { try all(Self.byType, "type", type) }

  /// All entries of an owner, in the order of their names. "" selects the entries without an owner.
  public func entries(ofOwner owner: String) throws -> [Entry] { try all(Self.byOwner, "owner", owner) }

  /// The number of entries. Takes as long as reading all tree nodes; see ``EntryCount``.
  public func count() throws -> Int { try database.count(Self.entries) }

  private func all(_ index: String, _ field: String, _ text: String) throws -> [Entry] {
    try database.find(index, .exactly(Self.filter(field, .string(text)))).collect().compactMap { Entry($0) }
  }

  /// The size in bytes at which a page of entries ends.
  public static let maximumPageSize = 512 << 10
  /// The maximum number of entries that are checked for one page.
  public static let maximumScan = 10_000

  /// One page of the entries that pass all filters of a request, in the order of their names, and the name to continue
  /// from.
  ///
  /// A page ends at the limit of the request, at ``maximumPageSize``, or after ``maximumScan`` entries were checked. So
  /// a page can have fewer entries than requested, or even none; more pages follow as long as `next` is set.
  public func list(_ request: ListRequest) throws -> ListResponse { try list(request) { _ in true } }

  /// One page of the entries that pass all filters of a request and another one; see ``list(_:)``.
  public func list(_ request: ListRequest, where isWanted: (Entry) -> Bool) throws -> ListResponse {
    var (scan, work) = (EntryScan(request), Int.max)
    while true { if let page = try scan.advance(in: self, work: &work, where: isWanted) { return page } }
  }

  /// The records among which the entries of a request are.
  func candidates(_ request: ListRequest) throws -> RecordIterator {
    let (name, filter) = Self.selection(request)
    var bounds = Bounds<Value>(gte: filter, lte: filter)
    if let after = request.after {
      let position = Self.join(filter, after)
      if request.reverse { bounds.lt = position } else { bounds.gt = position }
    }
    return try database.find(name, bounds, reverse: request.reverse)
  }

  /// The index to search and its filter. Uses the filter that is likely to leave the fewest entries.
  private static func selection(_ request: ListRequest) -> (name: String, filter: Value?) {
    if let key = request.driveKey { return (byDriveKey, filter("driveKey", .fixed32(key))) }
    if let owner = request.owner { return (byOwner, filter("owner", .string(owner))) }
    if let type = request.type { return (byType, filter("type", .string(type))) }
    return (entries, nil)
  }

  private static func filter(_ field: String, _ value: Value) -> Value { .object([(field, value)]) }

  private static func join(_ filter: Value?, _ name: String) -> Value {
    .object((filter?.record.map { Array($0.members) } ?? []) + [("name", .string(name))])
  }

  private static let nameLayout = Record.Layout(["name"])

  private static func key(_ name: String) -> Value {
    .object(Record(layout: nameLayout, values: [.string(name)]))
  }
}

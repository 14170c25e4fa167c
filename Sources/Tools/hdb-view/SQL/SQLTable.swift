import ByteCoding
import CompactEncoding
import HyperDB
import Hyperschema
import JSON
import SchemaJSON
import ToolKit

/// A collection as a table of SQLite, with a column for each field.
struct SQLTable {
  struct Column {
    let name: String
    let member: String
    let field: FieldDefinition?
    let type: SQLType
  }

  let name: String
  let entry: SpecificationEntry
  let columns: [Column]

  /// A table has its namespace only if another one has the same name, or SQLite reserves that.
  static func all(in specification: Specification) -> [SQLTable] {
    let (collections, types) = (specification.collections, specification.types)
    let shortNames = collections.map { SQLNames.folded($0.definition.name) }
    var tableNames = SQLNames()
    return zip(collections, shortNames).map { entry, short in
      let isFree = shortNames.count { $0 == short } == 1 && !short.starts(with: "sqlite_".utf8)
      let fields = types.fields(of: entry.structure)
      var names = SQLNames()
      let columns = types.members(of: entry.structure).map { member in
        let field = fields.first { $0.name.isExactly(member) }
        return Column(name: names.unique(member), member: member, field: field, type: SQLType(field, types.schema))
      }
      return SQLTable(
        name: tableNames.unique(isFree ? entry.definition.name : entry.name), entry: entry, columns: columns)
    }
  }

  /// The columns of the primary key; none if a part of it lies inside a nested object.
  var key: [Column] {
    let found = entry.key.compactMap { field in columns.first { field.path?.isExactly($0.member) == true } }
    return found.count == entry.key.count ? found : []
  }

  /// The table has row ids, since SQLite makes no automatic index for a join with a table `WITHOUT ROWID`.
  ///
  /// - Parameter collatesTimes: whether columns of dates get the ``TimeCollation``, which the connection must have.
  func create(in connection: SQLConnection, collatesTimes: Bool = true) throws {
    var parts = columns.map { column in
      let type = column.type == .any ? "" : " \(column.type.rawValue)"
      return SQLNames.quoted(column.name) + type + (column.type == .date && collatesTimes ? TimeCollation.clause : "")
    }
    if !key.isEmpty { parts.append("PRIMARY KEY (\(SQLNames.list(key.map(\.name))))") }
    do {
      try connection.execute("CREATE TABLE \(SQLNames.quoted(name)) (\(parts.joined(separator: ", ")))")
    } catch let error as ToolError where error.status == .usage {
      throw ToolError(.incompatible, "cannot make an SQLite table from the collection \(entry.name): \(error.message)")
    }
  }

  /// Copies all records into the table.
  ///
  /// - Parameter isNeeded: whether to fill a column outside the key.
  func fill(
    in connection: SQLConnection, from scan: TwoEndedScan, _ options: OutputOptions,
    where isNeeded: (Column) -> Bool = { _ in true }
  ) throws {
    let keyNames = key.map(\.name)
    let filled = columns.filter { keyNames.isEmpty || keyNames.contains($0.name) || isNeeded($0) }
    var (scan, options) = (scan, options)
    if keyNames.isEmpty { scan.reopen = nil }
    // Nested dates are text, too.
    options.json = false
    let types = scan.reading.specification.types
    try connection.execute("BEGIN")
    let inserter = try RowInserter(
      into: name, filled.map(\.name), hasIntegerKey: key.map(\.type) == [.integer], connection)
    try scan.forEach(in: entry) { record, isFromEnd in
      let insert = isFromEnd ? inserter.fromEnd : inserter.fromStart
      for (index, column) in filled.enumerated() {
        let (value, place) = (record[column.member], Int32(index + 1))
        switch value {
        case .undefined, .null: try insert.bind(JSON.null, at: place)
        case _ where column.type == .json:
          let json = column.field.map { types.json(value, $0, options) } ?? JSON(value)
          try insert.bind(json.double == nil ? .string(json.text()) : json, at: place)
        case .date(let time): try insert.bind(.string(SQLTime.text(time)), at: place)
        case .bytes(let bytes) where column.type != .text: try insert.bind(bytes, at: place)
        case .bytes: try insert.bind(value.fixed32.map { .string(options.text($0)) } ?? JSON(value), at: place)
        case .bigint(let number): try insert.bind(Int64("\(number)").map { .integer($0) } ?? JSON(value), at: place)
        default: try insert.bind(JSON(value), at: place)
        }
      }
      try insert.step()
    }
    try inserter.finish()
    try connection.execute("COMMIT")
  }
}

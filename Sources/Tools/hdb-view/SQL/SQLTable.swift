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
    var type: SQLType
    /// The names that stand for the numbers of an enum; empty if the column holds its values as they are.
    var names: [Int64: String] = [:]

    /// An answer tells only this of a column's origin, so the type of an enum has a number for each set of names.
    var declaredType: String { names.isEmpty ? type.rawValue : "\(type.rawValue)(\(names.hashValue.magnitude >> 1))" }
  }

  let name: String
  let entry: SpecificationEntry
  private(set) var columns: [Column]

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

  /// The same table, in which each enum of numbers has its names. Only a connection with their ``EnumCollation``s can hold it.
  func namingEnums(in schema: Schema) -> SQLTable {
    var table = self
    for (place, column) in columns.enumerated() where column.type == .any {
      guard let field = column.field, let keys = try? schema.enumeration(schema.types.target(of: field.type)) else {
        continue
      }
      for (name, value) in keys { if let number = JSON(value).integer { table.columns[place].names[number] = name } }
      if !table.columns[place].names.isEmpty { table.columns[place].type = .enumeration }
    }
    return table
  }

  func collationName(of column: Column) -> String { "enum \(name).\(column.name)" }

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
      let type = column.type == .any ? "" : " \(column.declaredType)"
      let collation = column.type == .enumeration ? " COLLATE " + SQLNames.quoted(collationName(of: column)) : ""
      return SQLNames.quoted(column.name) + type
        + (column.type == .date && collatesTimes ? TimeCollation.clause : collation)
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
        case _ where column.type == .enumeration:
          let number = JSON(value)
          try insert.bind(number.integer.flatMap { column.names[$0] }.map { .string($0) } ?? number, at: place)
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

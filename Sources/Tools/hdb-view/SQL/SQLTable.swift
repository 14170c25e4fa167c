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
  private var key: [Column] {
    let found = entry.key.compactMap { field in columns.first { field.path?.isExactly($0.member) == true } }
    return found.count == entry.key.count ? found : []
  }

  /// SQLite keeps the rows in the order of their key, however they arrive. So even a sum of floats is always the same.
  func create(in connection: SQLConnection) throws {
    var parts = columns.map { SQLNames.quoted($0.name) + ($0.type == .any ? "" : " \($0.type.rawValue)") }
    if !key.isEmpty { parts.append("PRIMARY KEY (\(SQLNames.list(key.map(\.name))))") }
    let kind = key.isEmpty || key.map(\.type) == [.integer] ? "" : " WITHOUT ROWID"
    do {
      try connection.execute("CREATE TABLE \(SQLNames.quoted(name)) (\(parts.joined(separator: ", ")))\(kind)")
    } catch let error as ToolError where error.status == .usage {
      throw ToolError(.incompatible, "SQLite cannot hold \(entry.name): \(error.message)")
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
    let (names, places) = (SQLNames.list(filled.map(\.name)), filled.map { _ in "?" }.joined(separator: ", "))
    let insert = try SQLStatement("INSERT INTO \(SQLNames.quoted(name)) (\(names)) VALUES (\(places))", connection)
    var (scan, options) = (scan, options)
    if keyNames.isEmpty { scan.reopen = nil }
    // Nested dates are text, too.
    options.json = false
    let types = scan.reading.specification.types
    try connection.execute("BEGIN")
    try scan.forEach(in: entry) { record in
      for (index, column) in filled.enumerated() {
        let (value, place) = (record[column.member], Int32(index + 1))
        switch value {
        case .undefined, .null: try insert.bind(JSON.null, at: place)
        case _ where column.type == .json:
          let json = column.field.map { types.json(value, $0, options) } ?? JSON(value)
          try insert.bind(json.double == nil ? .string(json.text()) : json, at: place)
        case .date(let time): try insert.bind(Self.date(time), at: place)
        case .bytes(let bytes) where column.type != .text: try insert.bind(bytes, at: place)
        case .bytes: try insert.bind(value.fixed32.map { .string(options.text($0)) } ?? JSON(value), at: place)
        case .bigint(let number): try insert.bind(Int64("\(number)").map { .integer($0) } ?? JSON(value), at: place)
        default: try insert.bind(JSON(value), at: place)
        }
      }
      try insert.step()
    }
    try connection.execute("COMMIT")
  }

  /// The form of ``SQLType/date``; milliseconds outside the years that SQLite knows.
  private static func date(_ time: Int64) -> JSON {
    guard let text = DateText.text(time) else { return .integer(time) }
    guard text.utf8.last == UInt8(ascii: "Z") else { return .string(text) }
    return .string(String(decoding: text.utf8.dropLast().map { $0 == UInt8(ascii: "T") ? 0x20 : $0 }, as: UTF8.self))
  }
}

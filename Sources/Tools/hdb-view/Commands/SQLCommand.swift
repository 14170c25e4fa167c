import ArgumentParser
import ByteCoding
import Corestore
import Definitions
import JSON
import Tables
import ToolKit

struct SQLCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "sql", abstract: "Run an SQLite SELECT over the collections: sums, groups, joins.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("csv"), help: "Print rows as CSV.")
  var csv = false

  @Flag(name: .customLong("exact"), help: "Keep CSV cells exact: no apostrophe before text that looks like a formula.")
  var isExact = false

  @Argument(help: "One SQL statement; each collection is available as a table.")
  var statement: String

  func validate() throws {
    if csv, options.json { throw ValidationError("only one of --csv and --json can be given") }
    if isExact, !csv { throw ValidationError("--exact needs --csv") }
  }

  func run() throws {
    SQLiteLibrary.countNoMemory()
    let opened = try OpenView(location, view, peers.fetching, version)
    let reading = try opened.reading(at: version.at)
    let tables = SQLTable.all(in: reading.specification).map { $0.namingEnums(in: reading.specification.types.schema) }
    let query = try SQLQuery(statement, over: tables)
    var scan = TwoEndedScan(opened: opened, reading: reading)
    if opened.remote == nil { scan.reopen = { try OpenView(location, view, isPast: true) } }
    try query.fill(from: scan, options)
    try write(query, reading.specification)
    opened.end()
  }

  private func write(_ query: SQLQuery, _ specification: Specification) throws {
    let collections = try query.tables.map { try specification.records(of: $0.entry) }
    var names = SQLNames()
    let columns = query.statement.columns.map { column in
      let name = names.unique(column.name)
      // A load will read the column in the spelling of the field that has its name.
      return (name: name, type: column.type, source: collections.first { $0.spellings[name] != nil })
    }
    let fields = columns.map { column in
      let field = RequestField(name: column.name, cell: .text)
      return column.source.map(field.spelled) ?? field
    }
    // A column of an enum is printed as every other command prints it.
    let numbers = columns.indices.map(query.numbersOfEnum)
    try query.checkTimes()
    // Most errors come with the first row, and should leave no header behind.
    var next = try query.nextRow()
    let table = try csv ? TableWriter(fields, isExact: isExact) : nil
    let writer = RecordWriter(columns: columns.map(\.name), options)
    while let values = next {
      var row = JSONObject()
      for (place, (column, value)) in zip(columns, values).enumerated() {
        let number = value.string.flatMap { numbers[place]?[$0] ?? (numbers[place] == nil ? nil : Int64($0)) }
        row[column.name] =
          number.map { .integer($0) } ?? restored(value, column.type, column.source?.spellings[column.name])
      }
      try table?.write(.object(row)) ?? writer.write(row: .object(row))
      next = try query.nextRow()
    }
    try writer.end()
  }

  /// Gives back what SQLite has no type for.
  private func restored(_ value: JSON, _ type: SQLType, _ spelling: ColumnSpelling?) -> JSON {
    switch (type, value) {
    case (.boolean, .integer(let number)) where 0...1 ~= number: .bool(number == 1)
    case (.json, .string(let text)) where options.json: (try? JSON(parsingExactly: Array(text.utf8))) ?? value
    // A load would take the short form for no value.
    case (.date, .string(let day)) where csv && spelling?.missing.contains(day) == true: .string(day + "T00:00:00Z")
    default: value
    }
  }
}

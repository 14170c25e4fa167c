import Basics
import ByteCoding
import Definitions
package import JSON
package import ToolKit

/// Reads a whole table, or records in JSON, and describes a collection that takes them.
package struct TableSurvey {
  private var surveys: [ColumnSurvey] = []
  private var columns: [ColumnChoice] = []
  private var places: [ExactText: Int] = [:]
  private let options: SurveyOptions
  private let source: String
  package private(set) var rowCount = 0
  package private(set) var firstRecord = JSON.null
  /// What the user should know about how it was read.
  package private(set) var warnings: [String] = []
  /// Why the table as a whole may have been misread.
  package private(set) var doubt: String?

  private static let maximumColumnCount = 999

  package init(_ lines: consuming LineSource, _ options: SurveyOptions) throws(ToolError) {
    (self.options, source) = (options, lines.name)
    let header = try TableHeader.find(in: &lines)
    var reader = RequestReader(lines, fields: try fields(header?.cells ?? []))
    var keys: Set<Int> = []
    let wantedKey = options.key.map(TableHeader.fieldName)
    reader.settle()
    while let item = try reader.next() {
      let record: JSON
      do { record = try item.content.get() } catch  where item.isDoubt {
        // A load refuses such a row, so the row must not decide on types.
        if warnings.count < 100 { warnings.append("line \(item.line) is left out: \(error)") }
        continue
      } catch {
        throw ToolError(.usage, "line \(item.line) of \(source): \(error)", hints: header?.doubts ?? [])
      }
      guard let object = record.object else {
        throw ToolError(.usage, "line \(item.line) of \(source): expected an object")
      }
      rowCount += 1
      if rowCount == 1 { firstRecord = record }
      for remark in reader.takeWarnings() + item.remarks where warnings.count < 100 && !warnings.contains(remark) {
        warnings.append(remark)
      }
      var key: [Int: [UInt8]] = [:]
      var place = -1
      for (name, value) in object {
        // Members mostly come in the order of the columns.
        let isNext = header != nil && place + 1 < surveys.count && surveys[place + 1].name.isExactly(name)
        place = try isNext ? place + 1 : self.place(of: name)
        if surveys[place].isInKey { key[place] = value.utf8() }
        if header != nil, let text = value.string {
          surveys[place].add(SampleCell(line: item.line, text: text))
        } else {
          surveys[place].add(value, line: item.line)
        }
      }
      guard key.isEmpty || key.count < wantedKey.count || keys.insert(key.hashValue).inserted else {
        throw ToolError(
          .usage, "line \(item.line) of \(source) has the same key as an earlier line",
          hint: "add another column to the key with a further --key, or leave out --key")
      }
    }
    try decide(header)
  }

  /// The columns that are text only because they allow two readings.
  package var undecided: [String] { columns.filter(\.isUndecided).map(\.name) }

  /// Begins a survey for each column of a header.
  private mutating func fields(_ cells: [String]) throws(ToolError) -> [RequestField] {
    var fields: [RequestField] = []
    for (cell, other) in zip(cells, TableHeader.substitutes(for: cells)) {
      // A spreadsheet may save thousands of empty columns.
      if cell.isEmpty, surveys.count == Self.maximumColumnCount { continue }
      var field = RequestField(name: other ?? cell, cell: .text)
      field.isNullable = true
      let place = try place(of: field.name)
      if other != nil {
        field.spelling = ColumnSpelling()
        field.spelling?.header = cell
        surveys[place].header = cell
      }
      fields.append(field)
    }
    return fields
  }

  private mutating func place(of name: String) throws(ToolError) -> Int {
    if let place = places[name] { return place }
    let field = TableHeader.fieldName(name)
    guard !surveys.contains(where: { $0.name.isExactly(field) }) else {
      throw ToolError(
        .usage, "\(source): the names of two columns both become the field name \(field)",
        hint: "rename one of the two columns")
    }
    guard surveys.count < Self.maximumColumnCount else {
      throw ToolError(.usage, "\(source) has more than \(Self.maximumColumnCount) columns")
    }
    places[ExactText(name)] = surveys.count
    let mayBeKey = options.key.isEmpty && (surveys.allSatisfy(\.isUnnamed) || Self.namesKey(field))
    surveys.append(ColumnSurvey(field, mayBeKey: mayBeKey, options))
    return surveys.count - 1
  }

  private static func namesKey(_ name: String) -> Bool { ["id", "_id", "key", "uuid"].contains(name.lowercased()) }

  private mutating func decide(_ header: TableHeader?) throws(ToolError) {
    let customs = TableCustoms(surveys, separator: header?.separator, options)
    columns = surveys.filter { $0.header != "" || $0.count + $0.missing.count > 0 }.map { ColumnChoice($0, customs) }
    guard !columns.isEmpty else { throw ToolError(.usage, "\(source) has neither a header nor a record") }
    for choice in options.spelling {
      guard let name = choice.column, case let column = try column(name), !column.followsUser else { continue }
      throw ToolError(
        .usage,
        "\(source): the column \(name) cannot be read as \(choice.form)"
          + (column.reason.map { ", since \($0)" } ?? ""),
        hint: header == nil
          ? "--spelling applies only to tables such as CSV, not to JSON"
          : "if such a cell means no value, pass its text to --missing")
    }
    for given in options.type {
      guard case let column = try column(given.column), column.type != column.givenType else { continue }
      throw ToolError(
        .usage,
        "\(source): the column \(column.name) cannot have the type \(given.name), since "
          + (column.reason
            ?? (column.kind == .int && given.name == "uint"
              ? "it has a negative number" : "it is read as \(column.type)")),
        hint: "use --spelling and --missing to say how the column's cells are read")
    }
    warnings += columns.compactMap { column in column.warning.map { "\(column.name): \($0)" } }
    guard let cells = header?.cells else { return }
    if let cell = header?.cellOfData(above: surveys, firstRecord, options) {
      doubt =
        "the header looks like data, such as \(cell): if the table has no header, add a first line with column names"
    }
    if cells.count == 1, firstRecord[cells[0]]?.string?.hasPrefix("{\"") == true {
      doubt = "the first line is read as a header, but JSON follows it; delete the lines that are not JSON"
    }
    let words = firstRecord[cells.first ?? ""]?.string?.split(separator: " ") ?? []
    if cells.count == 1, words.count(where: { Double($0) != nil }) > 1 {
      doubt = TableHeader.adviceForSpaces
    }
  }

  private func column(_ name: String) throws(ToolError) -> ColumnChoice {
    if let column = columns.first(where: { $0.name.isExactly(name) }) { return column }
    throw ToolError(
      .usage, "\(source) has no column \(name)", hint: "the columns are: \(columns.map(\.name).joined(separator: ", "))"
    )
  }

  /// The description of a database with one collection, and a line for people about each field.
  package func description(of name: String) throws(ToolError) -> (json: JSON, fields: [(name: String, text: String)]) {
    var key = options.key.map(TableHeader.fieldName)
    for name in key where try column(name).keyCount != rowCount {
      throw ToolError(
        .usage,
        "the column \(name) cannot be part of the key: a key column must "
          + "contain text, a whole number or a date in every row")
    }
    // pandas and R number the rows of each file anew, so a later load would replace other records.
    let found = columns.filter { $0.isUnique && $0.keyCount == rowCount && (!$0.column.isUnnamed || $0.kind != .int) }
    if key.isEmpty, rowCount > 0, let best = found.first(where: { Self.namesKey($0.name) }) ?? found.first {
      key = [best.name]
    }
    var fields = columns.map { column -> (json: JSON, text: String) in
      let (isKey, empty) = (key.containsExactly(column.name), rowCount - column.valueCount)
      let type = isKey ? column.keyType : column.type
      var field = JSONObject([("name", .string(column.name)), ("type", .string(isKey ? type : type + "?"))])
      if isKey { field["required"] = true }
      var spelling = column.spelling
      if isKey { spelling.missing = [] }
      if spelling != ColumnSpelling() { field["spelling"] = spelling.json }
      let end = isKey ? "; the key" : empty > 0 ? "; \(counted(empty, "row has", "rows have")) no value" : ""
      return (.object(field), type + column.remarks + end)
    }
    if key.isEmpty {
      // A load must not take a column for it.
      let names = ["id", "row_id"] + (2...columns.count + 2).map { "row_id_\($0)" }
      let id =
        names.first {
          MemberName.match(columns.map(\.name), to: [RequestField(name: $0)]).allSatisfy { $0.field == nil }
        } ?? "id"
      key = [id]
      fields.insert(
        (
          ["name": .string(id), "type": "string", "required": true, "fill": "id"],
          "string; a key generated for each put, so loading twice duplicates the rows"
        ), at: 0)
    }
    let json: JSON = [
      "namespace": .string(name == "keys" ? "table" : name),
      "types": [["name": .string(name), "fields": .array(fields.map(\.json))]],
      "collections": [
        [
          "name": .string(name), "schema": .string("@\(name == "keys" ? "table" : name)/\(name)"),
          "key": .array(key.map { .string($0) }),
        ]
      ],
    ]
    return (json, fields.map { ($0.json["name"]?.string ?? "", $0.text) })
  }
}

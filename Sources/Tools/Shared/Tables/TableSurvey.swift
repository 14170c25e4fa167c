import Basics
import ByteCoding
package import JSON
package import ToolKit

/// Reads a whole table, or records in JSON, and describes a collection that takes them.
package struct TableSurvey {
  private var columns: [ColumnSurvey] = []
  private var places: [ExactText: Int] = [:]
  private let wantedKey: [String]
  private let source: String
  package private(set) var rowCount = 0
  /// What the user should know about how it was read.
  package private(set) var warnings: [String] = []

  private static let maximumColumnCount = 999

  /// - Parameter key: the columns of the key; none to find one.
  package init(_ lines: consuming LineSource, key: [String]) throws(ToolError) {
    (wantedKey, source) = (key.map(Self.fieldName), lines.name)
    let header = try Self.header(&lines)
    var fields =
      header?.names.filter { !$0.isEmpty }.map { RequestField(name: $0, isRequired: false, cell: .text) } ?? []
    for index in fields.indices {
      guard try place(of: fields[index].name) == index else {
        throw ToolError(.usage, "\(source): two columns are called \(fields[index].name)", hint: "rename one of them")
      }
      fields[index].isNullable = true
    }
    var reader = RequestReader(lines, fields: fields)
    var keys: Set<Int> = []
    reader.settle()
    while let item = try reader.next() {
      let record: JSON
      do { record = try item.content.get() } catch {
        throw ToolError(.usage, "line \(item.line) of \(source): \(error)")
      }
      guard let object = record.object else {
        throw ToolError(.usage, "line \(item.line) of \(source): expected an object")
      }
      rowCount += 1
      for remark in reader.takeWarnings() + item.remarks where warnings.count < 100 && !warnings.contains(remark) {
        warnings.append(remark)
      }
      for (name, value) in object {
        columns[try place(of: name)].add(value, line: item.line, separator: header?.separator)
      }
      guard !key.isEmpty else { continue }
      guard keys.insert(key.map { record[$0]?.utf8() }.hashValue).inserted || key.contains(where: { record[$0] == nil })
      else {
        throw ToolError(
          .usage, "line \(item.line) of \(source) has the key of an earlier one", hint: "add --key, or leave it out")
      }
    }
    guard !columns.isEmpty else { throw ToolError(.usage, "\(source) has neither a header nor a record") }
  }

  private mutating func place(of name: String) throws(ToolError) -> Int {
    if let place = places[name] { return place }
    let field = Self.fieldName(name)
    guard !columns.contains(where: { $0.name.isExactly(field) }) else {
      throw ToolError(.usage, "\(source): two columns would be called \(field)", hint: "rename one of them")
    }
    guard columns.count < Self.maximumColumnCount else {
      throw ToolError(.usage, "\(source) has more than \(Self.maximumColumnCount) columns")
    }
    places[ExactText(name)] = columns.count
    columns.append(ColumnSurvey(field, mayBeKey: wantedKey.isEmpty && (columns.isEmpty || Self.namesKey(field))))
    return columns.count - 1
  }

  private static func namesKey(_ name: String) -> Bool { ["id", "_id", "key", "uuid"].contains(name.lowercased()) }

  /// Loads overlook these differences.
  private static func fieldName(_ column: String) -> String {
    if column == "__proto__" { return "proto" }
    let scalars = column.unicodeScalars.map {
      $0 == "." || $0 == "\\" ? "_" : $0.properties.isWhitespace && $0.value != 0xa0 ? " " : $0
    }
    return String(String.UnicodeScalarView(scalars))
  }

  /// The first row that is no title, with the separator that gives most of the first rows one width; nil for JSON.
  private static func header(_ source: inout LineSource) throws(ToolError) -> (names: [String], separator: UInt8)? {
    var lines: [LineSource.Line] = []
    defer { source.restart() }
    while lines.count < RequestReader.titleLineLimit, let line = try source.next() {
      if !line.isBlank { lines.append(line) }
    }
    guard let first = lines.first, !first.beginsJSON else { return nil }
    let readings = TableReader.separators.map { separator in
      var (rows, row) = ([[String]](), TableRow(separator: separator))
      for line in lines {
        row.take(line.bytes)
        if !row.isOpen { rows.append(exchange(&row, with: TableRow(separator: separator)).cells) }
      }
      let widths = Dictionary(grouping: rows, by: \.count).max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }
      let width = widths?.key ?? 0
      // A title that a spreadsheet has saved has as many cells, but text only in the first.
      let names = rows.first { 2 * $0.count >= width && $0.dropFirst().contains { !$0.isEmpty } }
      return (
        names: (width > 1 ? names : nil) ?? rows.first ?? [], separator: separator,
        rowCount: width > 1 ? widths?.value.count ?? 0 : 0
      )
    }
    guard let best = readings.max(by: { ($0.rowCount, $0.names.count) < ($1.rowCount, $1.names.count) }) else {
      return nil
    }
    return (best.names, best.separator)
  }

  /// The description of a database with one collection, and a line for people about each field.
  package func description(of name: String) throws(ToolError) -> (json: JSON, fields: [(name: String, text: String)]) {
    func fitsKey(_ column: ColumnSurvey) -> Bool { column.count == rowCount && column.mayBeInKey }
    let found = columns.filter { rowCount > 0 && $0.isUnique && fitsKey($0) }
    var key =
      wantedKey.isEmpty ? [found.first { Self.namesKey($0.name) } ?? found.first].compactMap { $0?.name } : wantedKey
    for name in wantedKey {
      guard let column = columns.first(where: { $0.name.isExactly(name) }) else {
        throw ToolError(
          .usage, "\(source) has no column \(name)", hint: "there are: \(columns.map(\.name).joined(separator: ", "))")
      }
      guard fitsKey(column) else {
        throw ToolError(.usage, "a key needs a text, a whole number or a date in each row, which \(name) lacks")
      }
    }
    var fields = columns.map { column -> (json: JSON, text: String) in
      let (empty, reason) = (rowCount - column.valueCount, column.reason.map { ", since \($0)" } ?? "")
      guard key.containsExactly(column.name) else {
        let text = column.type + reason + (empty > 0 ? "; \(counted(empty, "row has", "rows have")) no value" : "")
        return (["name": .string(column.name), "type": .string(column.type + "?")], text)
      }
      return (
        ["name": .string(column.name), "type": .string(column.keyType), "required": true],
        "\(column.keyType)\(reason); the key"
      )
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
          "string; the key, which each put makes anew"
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

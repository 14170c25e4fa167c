import JSON
import SchemaJSON
import ToolKit

/// Reads requests from a table, one per row. The header names the members in any order, as ``MemberName`` reads them.
/// Other columns are ignored with a remark.
struct TableReader {
  private static let rowLineLimit = 200
  static let separators = Array("\t;,|".utf8)

  /// What R, SQL and others write for no value.
  static let wordsForNone: Set = ["NA", "N/A", "#N/A", "NaN", "nan", "NULL", "null", "\\N"]

  private let separator: UInt8
  private let columns: [MemberName]
  /// The remark on each column that needs one.
  private let remarks: [String?]
  /// The number of cells that a row needs. Spreadsheets may add columns without a name at the end.
  private let width: Int

  /// Creates a reader for a table with this header; nil when the line does not name all required members.
  ///
  /// - Throws: when two columns name the same member.
  init?(header: LineSource.Line, of source: String, fields: [RequestField]) throws(ToolError) {
    for separator in Self.separators {
      let columns = Self.columns(header, separator, fields)
      let names = columns.compactMap { $0.field?.name }
      guard !names.isEmpty, fields.allSatisfy({ !$0.isRequired || names.contains($0.name) }) else { continue }
      for column in columns {
        guard case .repeats(let name) = column.meaning else { continue }
        throw ToolError(.usage, "line \(header.number) of \(source): two columns are called \(name)")
      }
      self.separator = separator
      self.columns = columns
      remarks = columns.enumerated().map { place, column in
        column.text.isEmpty ? "column \(place + 1) has no name, and is ignored" : column.remark("column")
      }
      width = (columns.lastIndex { !$0.text.isEmpty } ?? 0) + 1
      return
    }
    return nil
  }

  /// The required members that a line lacks to be the header; nil when it names no member at all.
  static func missing(in line: LineSource.Line, fields: [RequestField]) -> [String]? {
    let readings = separators.map { columns(line, $0, fields).compactMap { $0.field?.name } }
    guard let names = readings.max(by: { $0.count < $1.count }), !names.isEmpty else { return nil }
    return fields.filter { $0.isRequired && !names.contains($0.name) }.map(\.name)
  }

  private static func columns(_ header: LineSource.Line, _ separator: UInt8, _ fields: [RequestField]) -> [MemberName] {
    var row = TableRow(separator: separator)
    row.take(header.bytes)
    return MemberName.match(row.cells, to: fields)
  }

  /// Whether a line above the header has as many cells as a request needs, unlike a title.
  func resemblesRow(_ line: LineSource.Line) -> Bool {
    var row = TableRow(separator: separator)
    row.take(line.bytes)
    return zip(row.cells, columns).count { !$0.isEmpty && $1.field?.isRequired == true }
      == columns.count { $0.field?.isRequired == true }
  }

  func next(_ source: inout LineSource) throws(ToolError) -> RequestReader.Item? {
    // Where no cell is needed, such a row may be meant. Those at the end are only left over from a spreadsheet.
    var skipped: [String] = []
    while let first = try source.next() {
      var row = TableRow(separator: separator)
      row.take(first.bytes)
      var others: [LineSource.Line] = []
      while row.isOpen, others.count < Self.rowLineLimit, let line = try source.next() {
        others.append(line)
        row.take(line.bytes)
      }
      guard !row.isOpen, !row.hasStrayText else {
        source.putBack(others)
        let cause =
          row.isOpen || !others.isEmpty
          ? "a quotation mark is never closed"
          : "text follows a closing quotation mark; write one inside a cell as \"\""
        return RequestReader.Item(line: first.number, content: .failure(FormError(cause)))
      }
      let takesEmptyRows = !columns.contains { $0.field?.isRequired == true }
      if row.cells.allSatisfy(\.isEmpty), row.emptyTexts.isEmpty || !takesEmptyRows {
        if takesEmptyRows, !first.isBlank || columns.count == 1 {
          skipped = ["rows without any value are skipped, such as the one before"]
        }
        continue
      }
      let lines = [first] + others
      do throws(FormError) {
        try check(row, lines)
        return RequestReader.Item(
          line: first.number, content: .success(try request(row)), remarks: skipped + remarks(on: row, lines))
      } catch {
        return RequestReader.Item(line: first.number, content: .failure(error))
      }
    }
    return nil
  }

  /// Refuses a row that is not whole, or not UTF-8.
  private func check(_ row: TableRow, _ lines: [LineSource.Line]) throws(FormError) {
    let bytes = lines.flatMap(\.bytes)
    if let found = TextDecoder.invalidByte(in: bytes) {
      let cut = lines.contains(where: \.lacksEnd) ? ", or was cut off" : ""
      throw FormError(
        "the byte 0x\(String(found.byte, radix: 16)) is not UTF-8: the table is in another encoding\(cut)")
    }
    // A crash, or a download into a file of its final size, leaves zeros where the text stops.
    if bytes.last == 0 { throw FormError("the row ends with NUL bytes: the table was cut off") }
    let width = lines.contains(where: \.lacksEnd) ? columns.count : width
    guard row.cells.count < width else { return }
    throw FormError(
      "the row has \(counted(row.cells.count, "cell")), the header \(width): it was cut off, "
        + "or lacks the separators of its empty cells")
  }

  private func remarks(on row: TableRow, _ lines: [LineSource.Line]) -> [String] {
    var found = zip(row.cells, remarks).compactMap { cell, remark in cell.isEmpty ? nil : remark }
    for (cell, column) in zip(row.cells, columns) where column.field?.takesForNone(cell) == true {
      found.append("\(cell) in the column \"\(column.text.prefix(100))\" is taken for no value")
    }
    // A table may end without a line end, so a cut in its last cell cannot be refused.
    if lines.contains(where: \.lacksEnd), !row.endsQuoted, row.cells.count == columns.count,
      let field = columns.last?.field
    {
      found.append("the table has no line end after its last row: if it was cut off, \(field.name) is incomplete there")
    }
    return found
  }

  private func request(_ row: TableRow) throws(FormError) -> JSON {
    let cells = row.cells
    if let extra = cells.dropFirst(columns.count).first(where: { !$0.isEmpty }) {
      throw FormError("there are more cells than columns: \(extra)")
    }
    var object = JSONObject()
    for (place, (cell, column)) in zip(cells, columns).enumerated() {
      guard let field = column.field, !field.takesForNone(cell) else { continue }
      if cell.isEmpty {
        if field.isRequired, case .list = field.cell { object[field.name] = .array([]) }
        if field.isNullable || field.isRequired, field.isText, row.emptyTexts.contains(place) {
          object[field.name] = ""
        }
        if field.standIn != nil { object[field.name] = .some(.null) }
        continue
      }
      do throws(FormError) { object[field.name] = try field.cell.value(cell) } catch { throw error.inside(field.name) }
    }
    return .object(object)
  }
}

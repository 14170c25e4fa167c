import ByteCoding
import Definitions
import JSON
import SchemaJSON
import ToolKit

/// Reads requests from a table, one per row. The header names the members in any order, as ``MemberName`` reads them.
/// Other columns are ignored with a remark.
final class TableReader {
  private static let headerLineLimit = 2_000
  static let separators = Array("\t;,|".utf8)

  /// What R, SQL and others write for no value.
  static let wordsForNone: Set = ["NA", "N/A", "#N/A", "NaN", "nan", "NULL", "null", "\\N"]

  private let separator: UInt8
  private let columns: [MemberName]
  /// The member of each column that has one.
  private let fields: [RequestField?]
  /// The members that have a column.
  let named: [RequestField]
  private let takesEmptyRows: Bool
  /// The remark on each column that needs one.
  private let remarks: [String?]
  /// The number of cells that a row needs. Spreadsheets may add columns without a name at the end.
  private let width: Int
  /// What the user should know about the header.
  private(set) var warnings: [String] = []
  private(set) var doubts: TableDoubts
  private var hasToldOfQuote = false

  /// Creates a reader for a table whose header begins with a line; nil when that does not name all required members.
  ///
  /// - Throws: when the header is not UTF-8, or two columns name the same member.
  init?(header: LineSource.Line, in source: inout LineSource, fields: [RequestField]) throws(ToolError) {
    var best:
      (separator: UInt8, cells: [String], columns: [MemberName], count: Int, others: [LineSource.Line], isShort: Bool)?
    for separator in Self.separators where best?.count != fields.count {
      var (row, others) = try source.row(from: header, separator: separator, lineLimit: Self.headerLineLimit)
      source.putBack(others)
      if !row.isWellFormed { (row, others) = try source.row(from: header, separator: separator, lineLimit: 0) }
      var cells = row.cells
      if fields.contains(where: { $0.spelling?.header == "" && $0.name == "column_1" && !cells.contains($0.name) }),
        let next = try source.next()
      {
        source.putBack([next])
        if TableHeader.beginsWithName(next, below: cells, separator: separator) { cells.insert("", at: 0) }
      }
      let columns = Self.columns(cells, fields)
      let names = columns.compactMap { $0.field?.name }
      guard names.count > best?.count ?? 0, zip(cells, columns).contains(where: { !$0.isEmpty && $1.field != nil }),
        fields.allSatisfy({ !$0.isRequired || names.contains($0.name) })
      else { continue }
      best = (separator, cells, columns, names.count, others, cells.count > row.cells.count)
    }
    guard let best else { return nil }
    for line in [header] + best.others { try source.requireUTF8(line) }
    for _ in best.others { _ = try source.next() }
    for column in best.columns {
      guard case .repeats(let name) = column.meaning else { continue }
      throw ToolError(.usage, "line \(header.number) of \(source.name): two columns are called \(name)")
    }
    let found = best.columns.map(\.field)
    if best.isShort {
      warnings.append(
        "the header has one cell fewer than the rows, so the first column is "
          + "read as row names, as in tables exported from R")
    }
    (separator, columns, self.fields) = (best.separator, best.columns, found)
    named = found.compactMap(\.self)
    doubts = TableDoubts(found)
    takesEmptyRows = !fields.contains(where: \.isRequired)
    remarks = best.columns.enumerated().map { place, column in
      column.text.isEmpty ? "column \(place + 1) has no name, and is ignored" : column.remark("column")
    }
    width = (best.cells.lastIndex { !$0.isEmpty } ?? 0) + 1
  }

  /// The required members that a line lacks to be the header; nil when it names no member at all.
  static func missing(in line: LineSource.Line, fields: [RequestField]) -> [String]? {
    let readings = separators.map { (separator) -> [String] in
      var row = TableRow(separator: separator)
      row.take(line.bytes)
      return columns(row.cells, fields).compactMap { $0.field?.name }
    }
    guard let names = readings.max(by: { $0.count < $1.count }), !names.isEmpty else { return nil }
    return fields.filter { $0.isRequired && !names.contains($0.name) }.map(\.name)
  }

  private static func columns(_ cells: [String], _ fields: [RequestField]) -> [MemberName] {
    let renamed = fields.filter { $0.spelling?.header != nil }
    let texts = zip(cells, TableHeader.substitutes(for: cells)).map { (cell, other) -> String in
      renamed.first { $0.name == other && $0.spelling?.header == cell }?.name ?? cell
    }
    return MemberName.match(texts, to: fields)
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
      let (row, others) = try source.row(from: first, separator: separator, width: columns.count)
      guard row.isWellFormed else {
        source.putBack(others)
        let cause =
          row.isOpen || !others.isEmpty
          ? "a quotation mark is never closed"
          : "text follows a closing quotation mark; write a quotation mark inside a cell as \"\""
        return RequestReader.Item(line: first.number, content: .failure(FormError(cause)))
      }
      if row.cells.allSatisfy(\.isEmpty), row.emptyTexts.isEmpty || !takesEmptyRows {
        if takesEmptyRows, !first.isBlank || columns.count == 1 {
          skipped = ["an empty row before this row was skipped; rows without any value are always skipped"]
        }
        continue
      }
      let lines = [first] + others
      do throws(FormError) {
        try check(row, lines, mayBeShort: source.dialect.hasShortRows)
        var said = skipped + zip(row.cells, remarks).compactMap { cell, remark in cell.isEmpty ? nil : remark }
        let request = try request(row, &said)
        doubts.add(row.cells, line: first.number)
        if !hasToldOfQuote, let last = others.last, resembleRows(others) {
          hasToldOfQuote = true
          said.append(
            "lines \(first.number) to \(last.number) are read as one row; if they "
              + "should be separate rows, look for a stray quotation mark")
        }
        // A table may end without a line end, so a cut in its last cell cannot be refused.
        if lines.contains(where: \.lacksEnd), !row.endsQuoted, row.cells.count <= columns.count,
          let field = fields[row.cells.count - 1]
        {
          said.append(
            "the last row does not end with a newline, so the table may have been cut off; "
              + "check that the value of \(field.name) in that row is complete")
        }
        return RequestReader.Item(line: first.number, content: .success(request), remarks: said)
      } catch {
        return RequestReader.Item(line: first.number, content: .failure(error))
      }
    }
    return nil
  }

  /// Whether the further lines of a row may be rows between two stray quotation marks. Of very many, less evidence is needed.
  private func resembleRows(_ lines: [LineSource.Line]) -> Bool {
    let widths = lines.filter { !$0.isBlank }.map { line in 1 + line.bytes.count { $0 == separator } }
    if lines.count > 200 { return 2 * widths.count { $0 >= min(2, width) } > widths.count }
    return width > 1 && widths.count > 1 && widths.allSatisfy { $0 == columns.count }
  }

  /// Refuses a row that is not whole, or not UTF-8.
  private func check(_ row: TableRow, _ lines: [LineSource.Line], mayBeShort: Bool) throws(FormError) {
    let bytes = lines.count == 1 ? lines[0].bytes : lines.flatMap(\.bytes)
    if let found = TextDecoder.invalidByte(in: bytes) {
      let cut = lines.contains(where: \.lacksEnd) ? ", or was cut off" : ""
      throw FormError(
        "the byte 0x\(String(found.byte, radix: 16)) is not UTF-8: the table is in another encoding (\(InputEncoding.advice()))\(cut)"
      )
    }
    // A crash, or a download into a file of its final size, leaves zeros where the text stops.
    if bytes.last == 0 { throw FormError("the row ends with NUL bytes: the table was cut off") }
    let width = lines.contains(where: \.lacksEnd) ? columns.count : width
    guard row.cells.count < width, !mayBeShort else { return }
    throw FormError(
      "the row has \(counted(row.cells.count, "cell")), but the header has \(width); the row "
        + "was cut off, or omits empty cells (pass --short-rows to allow that)")
  }

  private func request(_ row: TableRow, _ said: inout [String]) throws(FormError) -> JSON {
    let cells = row.cells + repeatElement("", count: max(0, columns.count - row.cells.count))
    if let extra = cells.dropFirst(columns.count).first(where: { !$0.isEmpty }) {
      throw FormError("the row has more cells than the header; the first extra value is \(extra)")
    }
    var object = JSONObject()
    for (place, cell) in zip(fields.indices, cells) {
      guard let field = fields[place] else {
        // The method decides whether it takes a condition, or refuses the row.
        let name = columns[place].text
        var value: JSON { (try? JSON(parsingExactly: Array(cell.utf8))) ?? .string(cell) }
        guard !cell.isEmpty, PatchSection.isMeant(by: name, value) else { continue }
        guard object[name] == .none else { throw FormError("two columns are called \(name)") }
        object[name] = value
        said.removeAll { $0 == remarks[place] }
        continue
      }
      if cell.isEmpty || field.spelling?.missingWord(cell) != nil {
        if field.isRequired, case .list = field.cell { object[field.name] = .array([]) }
        if field.isNullable || field.isRequired, field.isText, row.emptyTexts.contains(place) {
          object[field.name] = ""
        }
        if field.standIn != nil { object[field.name] = .some(.null) }
        continue
      }
      if field.takesForNone(cell) {
        said.append("\(cell) in the column \"\(columns[place].text.prefix(100))\" is read as a missing value")
        continue
      }
      var doubts: [String] = []
      do throws(FormError) {
        let value = try (field.spelling ?? ColumnSpelling()).value(
          cell, field.cell, separator: separator, doubts: &doubts)
        object[field.name] = value
        if let doubt = field.doubt(about: cell, readAs: value) { doubts.append(doubt) }
      } catch {
        throw error.inside(field.name)
      }
      for doubt in doubts { said.append("\(field.name) \(doubt)") }
    }
    return .object(object)
  }
}

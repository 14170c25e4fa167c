import ByteCoding
import Definitions
import DequeModule
import JSON
import SchemaJSON
import ToolKit

/// Reads requests from a table, one per row. The header names the members in any order, as ``MemberName`` reads them.
/// Other columns are ignored with a remark.
///
/// If the meaning of a row depends on later rows, the reader reads ahead. So a pipe gives the same requests as a file.
final class TableReader {
  private struct Row {
    let cells: TableRow
    let line: Int
    var flaw: FormError?
    var remarks: [String] = []
    var doubt: String?
    /// Whether the row is a note, unless a record follows it.
    var mayBeNote = false
    var byteCount = 0
  }

  /// How far to read ahead, in bytes. Each row counts for 100 more.
  private static let lookaheadLimit = 16 << 20
  private static let headerLineLimit = 2_000
  static let separators = Array("\t;,|".utf8)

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
  /// What the user should know about the header, and about skipped rows.
  private var warnings: [String] = []
  private let headerCells: [String]
  /// Whether the header has quotation marks, as the tables of programs that quote all text do.
  private let quotesAll: Bool
  /// How many of the held rows cannot be notes.
  private var heldRecordCount = 0
  private var readers: [ColumnReader?]
  private var signs = ColumnReader.Signs()
  private var foot: TableFoot
  /// The rows that were read, and not passed on yet.
  private var held: Deque<Row> = []
  private var heldByteCount = 0
  private var hasEnded = false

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
    quotesAll = header.bytes.first == UInt8(ascii: "\"")
    (headerCells, foot) = (best.cells, TableFoot(width: found.count))
    readers = found.map { $0.map { ColumnReader($0, separator: best.separator) } }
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

  /// Whether a line above the header has the cells of a request, unlike a title or a second header.
  func resemblesRow(_ line: LineSource.Line) -> Bool {
    var row = TableRow(separator: separator)
    row.take(line.bytes)
    let cells = zip(row.cells, fields).compactMap { cell, field in field.map { (text: cell, field: $0) } }
    guard row.cells.count >= max(2, width), cells.allSatisfy({ !$0.field.isRequired || !$0.text.isEmpty }) else {
      return false
    }
    let typed = cells.compactMap { text, field -> Bool? in
      switch field.cell {
      case .number where !text.isEmpty: NumberCell(text, units: NumberCell.commonUnits)?.reading(.point) != nil
      case .date where !text.isEmpty: DateCell.isoTime(text) != nil || DateCell(text) != nil
      default: nil
      }
    }
    return typed.isEmpty ? cells.allSatisfy { !$0.text.isEmpty } : typed.allSatisfy(\.self)
  }

  var hasRest: Bool { !held.isEmpty }

  func next(_ source: inout LineSource) throws(ToolError) -> RequestReader.Item? {
    var hasNews = true
    while true {
      signs.isFinal = hasEnded || heldByteCount > Self.lookaheadLimit
      if let row = held.first, hasNews || signs.isFinal, case let (isRead, item) = read(row, source.dialect), isRead {
        heldByteCount -= held.removeFirst().byteCount
        if !row.mayBeNote { heldRecordCount -= 1 }
        if let item { return item }
        continue
      }
      if hasEnded { return nil }
      // The first row may wait to learn whether it is the last record.
      hasNews = try hold(&source) || heldRecordCount <= 2
    }
  }

  /// Reads one more row ahead.
  ///
  /// - Returns: whether that row tells something new about its columns.
  private func hold(_ source: inout LineSource) throws(ToolError) -> Bool {
    // Where no cell is needed, an empty row may be meant. Those at the end are only left over from a spreadsheet.
    var (remarks, followsGap) = ([String](), false)
    while let first = try source.next() {
      let (cells, others) = try source.row(from: first, separator: separator, width: columns.count)
      if cells.isWellFormed, cells.cells.allSatisfy(\.isEmpty), cells.emptyTexts.isEmpty || !takesEmptyRows {
        if takesEmptyRows, !first.isBlank || columns.count == 1 {
          remarks = ["an empty row before this row was skipped; rows without any value are always skipped"]
        }
        followsGap = true
        continue
      }
      if columns.count > 1, cells.cells == headerCells {
        remarks.append("a row before this row was skipped, because it repeats the header")
        continue
      }
      var row = Row(cells: cells, line: first.number, remarks: remarks)
      row.byteCount = others.reduce(first.bytes.count + 100) { $0 + $1.bytes.count }
      if cells.isWellFormed {
        if foot.hasUnits(cells.cells) { row.doubt = "this row looks like the units of the columns; delete the row" }
        row.mayBeNote = foot.mayBeNote(cells.cells, followsGap: followsGap) && !isMarkedAsRecord(cells)
        examine(&row, [first] + others, source.dialect)
      } else {
        source.putBack(others)
        row.flaw = FormError(
          cells.isOpen || !others.isEmpty
            ? "a quotation mark is never closed"
            : "text follows a closing quotation mark; write a quotation mark inside a cell as \"\"")
      }
      held.append(row)
      heldByteCount += row.byteCount
      if !row.mayBeNote { heldRecordCount += 1 }
      return row.flaw == nil && observe(cells.cells)
    }
    hasEnded = true
    return true
  }

  /// Notes what the text of a row shows, whatever its cells mean.
  private func examine(_ row: inout Row, _ lines: [LineSource.Line], _ dialect: TableDialect) {
    do { try check(row.cells, lines, mayBeShort: dialect.hasShortRows) } catch { row.flaw = error }
    if lines.count > 1, resembleRows(Array(lines.dropFirst())) {
      row.doubt =
        "lines \(row.line) to \(lines[lines.count - 1].number) are read as one row; if they "
        + "should be separate rows, look for a stray quotation mark"
    }
    // A table may end without a line end, so a cut in its last cell cannot be refused.
    if row.flaw == nil, lines.contains(where: \.lacksEnd), !row.cells.endsQuoted,
      row.cells.cells.count <= columns.count,
      let field = fields[row.cells.cells.count - 1]
    {
      row.remarks.append(
        "the last row does not end with a newline, so the table may have been cut off; "
          + "check that the value of \(field.name) in that row is complete")
    }
  }

  private func observe(_ cells: [String]) -> Bool {
    var hasNews = false
    for (place, cell) in zip(readers.indices, cells) where !cell.isEmpty {
      if readers[place]?.observe(cell) == true { hasNews = true }
    }
    guard hasNews else { return false }
    let marks = Set(readers.flatMap { $0?.marks ?? [] })
    let orders = Set(readers.flatMap { $0?.orders.count == 1 ? $0?.orders ?? [] : [] })
    (signs.mark, signs.order) = (marks.count == 1 ? marks.first : nil, orders.count == 1 ? orders.first : nil)
    return true
  }

  /// - Returns: whether the row need not wait for later ones, and its item unless it is skipped.
  private func read(_ row: Row, _ dialect: TableDialect) -> (isRead: Bool, item: RequestReader.Item?) {
    var found = Found(remarks: row.remarks, flaw: row.flaw, doubt: row.doubt)
    let isFollowed = heldRecordCount > (row.mayBeNote ? 0 : 1)
    if row.mayBeNote, !isFollowed, !dialect.isForced {
      guard signs.isFinal else { return (false, nil) }
      found.doubt = "this row looks like a note below the table, not like a record; delete the row"
    } else if row.flaw == nil {
      guard convert(row.cells, into: &found) else { return (false, nil) }
      let cells = row.cells.cells
      var totals = dialect.isForced || isMarkedAsRecord(row.cells) ? nil : foot.totals(cells, numbers: found.numbers)
      if totals == .ifLast, isFollowed { totals = nil }
      switch totals {
      case .ifLast where !signs.isFinal: return (false, nil)
      case .certain:
        foot.noteTotals()
        warnings.append("line \(row.line) is skipped, because it holds the totals of the rows above it")
        return (true, nil)
      case .likely, .ifLast: found.doubt = "this row looks like a row of totals, not like a record; delete the row"
      case nil: foot.noteRecord(cells, numbers: found.numbers)
      }
    }
    var item = RequestReader.Item(
      line: row.line, content: found.flaw.map { .failure($0) } ?? .success(.object(found.object)),
      remarks: found.remarks, ignoredColumn: found.ignoredColumn)
    if let doubt = found.doubt { item.doubt(doubt, isForced: dialect.isForced) }
    return (true, item)
  }

  /// Whether the first cell has quotation marks that it does not need, as a ``TableWriter`` gives it.
  private func isMarkedAsRecord(_ row: TableRow) -> Bool {
    row.beginsQuoted && !quotesAll && !row.cells[0].utf8.contains { $0 == separator || $0 == UInt8(ascii: "\"") }
  }

  func takeWarnings() -> [String] { exchange(&warnings, with: []) }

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

  /// What the cells of a row have come to.
  private struct Found {
    var remarks: [String]
    var flaw: FormError?
    var doubt: String?
    var object = JSONObject()
    var ignoredColumn: String?
    /// For each column.
    var numbers: [Double?] = []
  }

  /// - Returns: false if a cell must wait for later rows.
  private func convert(_ row: TableRow, into found: inout Found) -> Bool {
    if let extra = row.cells.dropFirst(columns.count).first(where: { !$0.isEmpty }) {
      found.flaw = FormError("the row has more cells than the header; the first extra value is \(extra)")
    }
    found.numbers = Array(repeating: nil, count: columns.count)
    for place in fields.indices {
      let cell = place < row.cells.count ? row.cells[place] : ""
      guard let field = fields[place] else {
        if !cell.isEmpty { take(cell, ofUnknownColumn: place, &found) }
        continue
      }
      if !cell.isEmpty, let remark = remarks[place] { found.remarks.append(remark) }
      let isWord = field.takesForNone(cell) && field.spelling?.missingWord(cell) == nil
      if isWord {
        found.remarks.append("\(cell) in the column \"\(columns[place].text.prefix(100))\" is read as a missing value")
      }
      if cell.isEmpty || isWord || field.spelling?.missingWord(cell) != nil {
        if field.isRequired, case .list = field.cell { found.object[field.name] = .array([]) }
        if field.isNullable || field.isRequired, field.isText, row.emptyTexts.contains(place) {
          found.object[field.name] = ""
        }
        if field.standIn != nil { found.object[field.name] = .some(.null) }
        continue
      }
      do throws(FormError) {
        guard case .value(let value, let doubt)? = try readers[place]?.read(cell, signs) else { return false }
        found.object[field.name] = value
        if case .number = field.cell { found.numbers[place] = value.double }
        if let doubt { found.doubt = found.doubt ?? "\(field.name) \(doubt)" }
      } catch {
        found.flaw = found.flaw ?? error.inside(field.name)
      }
    }
    return true
  }

  /// The method decides whether it takes a condition, or refuses the row.
  private func take(_ cell: String, ofUnknownColumn place: Int, _ found: inout Found) {
    let name = columns[place].text
    var value: JSON { (try? JSON(parsingExactly: Array(cell.utf8))) ?? .string(cell) }
    if PatchSection.isMeant(by: name, value) {
      if found.object[name] != .none { found.flaw = found.flaw ?? FormError("two columns are called \(name)") }
      found.object[name] = value
    } else if let doubt = columns[place].doubt("column") {
      found.doubt = found.doubt ?? doubt
    } else if let remark = remarks[place] {
      found.remarks.append(remark)
      // A column without a name holds the row numbers of pandas or R.
      if !name.isEmpty { found.ignoredColumn = found.ignoredColumn ?? name }
    }
  }
}

/// Writes some rows of a ``Table`` in the layout that the table has chosen.
struct TableWriter {
  private typealias Row = [(text: String, tone: Tone?)]

  private let columns: [Table.Column]
  private let header: Row
  private let rows: [Row]
  private let output: Output

  init(columns: [Table.Column], rows: [[Table.Cell]], output: Output) {
    self.columns = columns
    self.header = columns.map { ($0.title, nil) }
    self.rows = rows.map { row in row.map { ($0.shown(by: output), output.isBrief ? $0.tone : nil) } }
    self.output = output
  }

  /// The width of each column's widest cell or title.
  func wantedWidths(atLeast least: [Int: Int]) -> [Int] {
    var widths = columns.indices.map { max(least[$0] ?? 0, output.measure(columns[$0].title)) }
    for row in rows {
      for (index, cell) in row.enumerated() { widths[index] = max(widths[index], output.measure(cell.text)) }
    }
    return widths
  }

  /// Writes a line for each row, without the columns that have no width.
  func writeLines(widths: [Int?], withHeader: Bool) throws(ToolError) {
    if withHeader { try output.title(line(header, widths)) }
    for row in rows { try output.line(drawn: line(row, widths)) }
  }

  func noteColumns(leftOutBy widths: [Int?]) throws(ToolError) {
    let titles = zip(columns, widths).filter { $1 == nil }.map(\.0.title)
    guard !titles.isEmpty else { return }
    try output.flush()
    Messages.note("columns left out for lack of room: \(titles.joined(separator: ", ")); --full shows everything")
  }

  /// Writes each row as a paragraph, with a line for each field.
  func writeBlocks(isContinued: Bool) throws(ToolError) {
    for (number, row) in rows.enumerated() {
      if number > 0 || isContinued { try output.line() }
      var block = Table()
      for (column, cell) in zip(columns, row) where !cell.text.isEmpty {
        block.add(cells: [Table.Cell(column.title), Table.Cell(cell.text, tone: cell.tone)])
      }
      try block.write(to: output)
    }
  }

  /// Writes the rows of a table without a header. The last cell of a row continues on further lines.
  func writeWrapped(widths: [Int]) throws(ToolError) {
    let indent = widths.dropLast().reduce(0) { $0 + $1 + ColumnFit.gap }
    for row in rows {
      let plain = line(row.map { ($0.text, nil) }, widths)
      try output.line(plain, tone: row.lazy.compactMap(\.tone).first, hangingBy: indent)
    }
  }

  private func line(_ row: Row, _ widths: [Int?]) -> String {
    var shown = row.indices.compactMap { index in widths[index].map { (index: index, width: $0) } }
    while output.isBrief, let last = shown.last, row[last.index].text.isEmpty { shown.removeLast() }
    var line = ""
    for (index, width) in shown {
      let text = output.isBrief ? BriefText.cut(row[index].text, to: width) : row[index].text
      let padding = String(repeating: " ", count: max(0, width - output.measure(text)))
      let isLast = index == shown.last?.index
      if columns[index].alignment == .right { line += padding }
      line += output.painted(text, row[index].tone)
      if isLast { break }
      if columns[index].alignment == .left { line += padding }
      line += String(repeating: " ", count: ColumnFit.gap)
    }
    return line
  }
}

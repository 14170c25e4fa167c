import ByteCoding
import ToolKit

/// The header of a table whose fields are not known yet.
struct TableHeader {
  let cells: [String]
  let separator: UInt8
  /// How many of the first lines belong to rows of the most common width.
  private let lineCount: Int

  /// The first row that is no title, with the separator that gives most of the first lines one width; nil for JSON.
  static func find(in source: inout LineSource) throws(ToolError) -> TableHeader? {
    var readings: [TableHeader] = []
    for separator in TableReader.separators {
      defer { source.restart() }
      var (rows, lineCounts, rest) = ([[String]](), [Int: Int](), RequestReader.titleLineLimit)
      var hasRowNames = false
      while rest > 0, let line = try source.next() {
        if line.isBlank { continue }
        if rows.isEmpty, line.beginsJSON { return nil }
        let (row, others) = try source.row(from: line, separator: separator)
        let count = row.isWellFormed ? min(rest, 1 + others.count { !$0.isBlank }) : 1
        rest -= count
        if rows.count == 1 { hasRowNames = beginsWithName(line, below: rows[0], separator: separator) }
        rows.append(row.cells)
        if row.isWellFormed { lineCounts[row.cells.count, default: 0] += count } else { source.putBack(others) }
      }
      guard let first = rows.first else { return nil }
      let (width, count) = lineCounts.max { ($0.value, $0.key) < ($1.value, $1.key) } ?? (key: 0, value: 0)
      if hasRowNames, first.count > 1, width == first.count + 1 { rows[0] = [""] + first }
      let place = rows.indices.first {
        width > 1 && !isTitle(rows[$0], above: rows.dropFirst($0 + 1).first ?? [], width)
      }
      readings.append(
        TableHeader(cells: place.map { rows[$0] } ?? first, separator: separator, lineCount: width > 1 ? count : 0))
    }
    return readings.max { ($0.lineCount, $0.cells.count) < ($1.lineCount, $1.cells.count) }
  }

  /// A title that a spreadsheet has saved has as many cells as a row, but text only in the first, or in a few above the names.
  private static func isTitle(_ row: [String], above next: [String], _ width: Int) -> Bool {
    if 2 * row.count < width || row.dropFirst().allSatisfy(\.isEmpty) { return true }
    let (filled, names) = (row.count { !$0.isEmpty }, next.count { $0.first?.isLetter == true })
    // pandas has no names for the columns of an index, which come first.
    return 2 * filled < width && names == width && (row.count != width || row.suffix(filled).contains(""))
  }

  /// Whether a first row begins with a name for which the header has no cell, as R's `write.table` writes it. Without tabs or
  /// quotation marks, a further cell more likely comes from a comma in a text.
  static func beginsWithName(_ line: LineSource.Line, below header: [String], separator: UInt8) -> Bool {
    var row = TableRow(separator: separator)
    row.take(line.bytes)
    return row.cells.count == header.count + 1 && !header.contains("") && row.cells.last != ""
      && (separator == 9 || line.bytes.first == UInt8(ascii: "\""))
  }

  static let adviceForSpaces =
    "the table has only one column; if spaces separate its cells, `tr -s ' ' ,` turns them into commas"

  /// Why the table as a whole may have been misread, when a row is invalid.
  var doubts: [String] {
    if cells.count == 1 { return cells[0].contains(" ") ? [Self.adviceForSpaces] : [] }
    guard cells[0].hasSuffix(":") || cells[0].hasPrefix("#") else { return [] }
    return [
      "the header begins with \(cells[0].prefix(40)); if that line is a comment, use "
        + "`sed -n FIRST,LASTp` to keep only the lines of the table"
    ]
  }

  /// Loads overlook these differences.
  static func fieldName(_ column: String) -> String {
    if column == "__proto__" { return "proto" }
    let scalars = column.unicodeScalars.map {
      $0 == "." || $0 == "\\" ? "_" : $0.properties.isWhitespace && $0.value != 0xa0 ? " " : $0
    }
    return String(String.UnicodeScalarView(scalars))
  }

  /// For each column that has no name or that of an earlier one, another: `column_1` by its place, or `price_2`.
  static func substitutes(for cells: [String]) -> [String?] {
    let names = cells.map(fieldName)
    var (taken, counts) = (Set(exactly: names), [ExactText: Int]())
    return names.enumerated().map { place, name in
      let count = (counts[name] ?? 0) + 1
      counts[name] = count
      guard name.isEmpty || count > 1 else { return nil }
      var other = name.isEmpty ? "column_\(place + 1)" : "\(name)_\(count)"
      while !taken.insert(ExactText(other)).inserted { other += "_2" }
      return other
    }
  }
}

/// A table for people: columns padded to their widest cell, two spaces apart. The layout may change; `--json` is
/// stable.
public struct Table {
  public enum Alignment: Sendable {
    case left
    case right
  }

  private let alignments: [Alignment]
  private var rows: [[String]] = []
  private let hasHeader: Bool
  /// Whether the header and the first rows were written.
  private var isContinued = false
  /// The least width of each column.
  private var leastWidths: [Int: Int] = [:]
  /// The memory that the rows take, roughly.
  private var byteCount = 0

  public init(_ columns: (title: String, alignment: Alignment)...) {
    alignments = columns.map(\.alignment)
    rows = [columns.map(\.title)]
    hasHeader = true
  }

  /// Creates a table without a header.
  public init(columns alignments: [Alignment]) {
    self.alignments = alignments
    hasHeader = false
  }

  /// Creates a table of names and values, without a header.
  public init() {
    alignments = [.left, .left]
    hasHeader = false
  }

  /// Adds a row; missing cells are empty. Line breaks in a cell are escaped.
  public mutating func add(_ cells: String...) {
    rows.append(cells.map { SafeText.line($0) })
    byteCount += cells.reduce(0) { $0 + 32 + $1.utf8.count }
  }

  /// Makes a column wide enough for a cell that a later part of the table has.
  package mutating func widen(_ column: Int, toFit cell: String) {
    leastWidths[column] = max(leastWidths[column] ?? 0, cell.count)
  }

  /// Writes the rows so far and forgets them, if they take much memory. Later rows keep the widths of the columns, unless
  /// they need more.
  package mutating func writeIfLarge(to output: Output) throws(ToolError) {
    guard byteCount >= Self.partByteCount else { return }
    try write(to: output)
    for (column, width) in widths(of: rows).enumerated() { leastWidths[column] = width }
    // The header stays, since the layout depends on it.
    rows.removeSubrange((hasHeader ? 1 : 0)...)
    (isContinued, byteCount) = (true, 0)
  }

  private static let partByteCount = 4 << 20

  /// Writes the table; nothing when it has no rows below the header.
  public func write(to output: Output) throws(ToolError) {
    guard rows.count > (hasHeader ? 1 : 0) else { return }
    // Escaped characters are wider on a terminal.
    let rows = output.isTerminal ? rows.map { $0.map { SafeText.terminal($0) } } : rows
    let indent = alignments.count == 2 ? 2 + rows.reduce(0) { max($0, $1.first?.count ?? 0) } : 4
    let width = output.isTerminal ? Terminal.columns : nil
    for (number, row) in lines(of: rows, width: width).enumerated().dropFirst(hasHeader && isContinued ? 1 : 0) {
      let wrapped = width.map { width in row.flatMap { Output.wrap($0, width: width, indent: indent) } }
      for line in wrapped ?? row {
        if hasHeader && number == 0 { try output.title(line) } else { try output.line(line) }
      }
    }
  }

  /// A column that is at least this wide gets a line of its own when the table does not fit: a key, which must stay whole
  /// so that it can be copied.
  private static let wide = 32

  /// The lines of each row.
  ///
  /// - Parameter width: that of the terminal; nil for no limit.
  func lines(of rows: [[String]], width: Int?) -> [[String]] {
    let widths = widths(of: rows)
    let total = widths.reduce(0, +) + 2 * (widths.count - 1)
    guard hasHeader, widths.count > 2, let width, total > width, let widest = widths.max(), widest >= Self.wide,
      let column = widths.firstIndex(of: widest)
    else { return rows.map { [line($0, widths, without: nil)] } }
    return rows.map { row in
      [column < row.count ? row[column] : "", "  " + line(row, widths, without: column)]
    }
  }

  private func widths(of rows: [[String]]) -> [Int] {
    var widths = alignments.indices.map { leastWidths[$0] ?? 0 }
    for row in rows {
      for (i, cell) in row.enumerated() where i < widths.count { widths[i] = max(widths[i], cell.count) }
    }
    return widths
  }

  private func line(_ row: [String], _ widths: [Int], without column: Int?) -> String {
    var line = ""
    let last = row.indices.last { $0 != column }
    for (i, cell) in row.enumerated() where i < widths.count && i != column {
      let padding = String(repeating: " ", count: widths[i] - cell.count)
      line += alignments[i] == .right ? padding + cell : (i == last ? cell : cell + padding)
      if i != last { line += "  " }
    }
    return line
  }
}

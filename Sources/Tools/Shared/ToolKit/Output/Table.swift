/// A table for people: columns padded to their widest cell, two spaces apart. `--json` is the stable form.
///
/// A pipe or a file gets every cell whole. On a terminal, a row takes one line: long text is cut and columns are left out
/// where the columns allow that. If a table still does not fit, its rows appear one below the other, a line for each field.
public struct Table {
  public enum Alignment: Sendable {
    case left
    case right
  }

  private let columns: [Column]
  private let hasHeader: Bool
  private var rows: [[Cell]] = []
  /// The least width of each column.
  private var leastWidths: [Int: Int] = [:]
  /// The memory that the rows take, roughly.
  private var byteCount = 0
  /// The columns in which the last part of the table was written; nil before the first part, and empty for blocks.
  private var writtenColumns: [Int]?

  public init(_ columns: (title: String, alignment: Alignment)...) {
    self.columns = columns.map { Column($0.title, $0.alignment) }
    hasHeader = true
  }

  /// Creates a table without a header.
  public init(columns alignments: [Alignment]) {
    self.init(layout: alignments.map { Column("", $0) })
  }

  /// Creates a table of names and values, without a header.
  public init() {
    self.init(columns: [.left, .left])
  }

  /// Creates a table, which has a header if any column has a title.
  package init(layout: [Column]) {
    columns = layout
    hasHeader = layout.contains { !$0.title.isEmpty }
  }

  /// Adds a row; missing cells are empty. Line breaks in a cell are escaped.
  public mutating func add(_ cells: String...) {
    add(cells: cells.map { Cell($0) })
  }

  package mutating func add(cells: [Cell]) {
    rows.append(Array(cells.prefix(columns.count)))
    byteCount += cells.reduce(0) { $0 + MemoryLayout<Cell>.stride + $1.text.utf8.count }
  }

  /// Makes a column wide enough for a cell that a later part of the table has.
  package mutating func widen(_ column: Int, toFit cell: String) {
    leastWidths[column] = max(leastWidths[column] ?? 0, cell.count)
  }

  /// Writes the table; nothing when it has no rows below the header.
  public func write(to output: Output) throws(ToolError) {
    var table = self
    try table.writePart(to: output)
  }

  /// Writes a part of the table if the rows so far take much memory.
  package mutating func writeIfLarge(to output: Output) throws(ToolError) {
    if byteCount >= Self.partByteCount { try writePart(to: output) }
  }

  private static let partByteCount = 4 << 20

  /// Writes the rows so far and forgets them. Later rows keep the widths of the columns, unless they need more.
  package mutating func writePart(to output: Output) throws(ToolError) {
    guard !rows.isEmpty else { return }
    let writer = TableWriter(columns: columns, rows: rows, output: output)
    let wanted = writer.wantedWidths(atLeast: leastWidths)
    let widths = output.briefWidth.map { ColumnFit.widths(of: columns, wanted: wanted, within: $0) } ?? wanted
    if let widths {
      let shown = columns.indices.filter { widths[$0] != nil }
      let beginsLayout = shown != writtenColumns
      try writer.writeLines(widths: widths, withHeader: hasHeader && beginsLayout)
      if beginsLayout { try writer.noteColumns(leftOutBy: widths) }
      writtenColumns = shown
    } else if hasHeader {
      try writer.writeBlocks(isContinued: writtenColumns != nil)
      writtenColumns = []
    } else {
      try writer.writeWrapped(widths: wanted)
    }
    for (column, width) in wanted.enumerated() { leastWidths[column] = width }
    rows = []
    byteCount = 0
  }
}

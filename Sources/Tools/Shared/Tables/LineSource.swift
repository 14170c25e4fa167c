package import ToolKit

/// Reads numbered lines of a text, and allows putting them back.
package struct LineSource: ~Copyable {
  /// A line without its line ending.
  struct Line {
    /// Counted from 1.
    var number: Int
    var bytes: [UInt8]
    /// Where the unread part begins. One line may hold an array of all requests, so its rest is never copied.
    var start = 0
    /// Whether the text ends within this line, as one that was cut off does.
    var lacksEnd = false

    /// The index of the first unread byte that is not white space; nil in a blank line.
    var indentation: Int? { bytes[start...].firstIndex { $0 != 0x20 && $0 != 0x09 && $0 != 0x0d } }
    var isBlank: Bool { indentation == nil }
    /// Whether the line begins with an array or an object.
    var beginsJSON: Bool {
      indentation.map { bytes[$0] == UInt8(ascii: "{") || bytes[$0] == UInt8(ascii: "[") } ?? false
    }
  }

  /// What messages call the text.
  let name: String
  private var reader: RecordReader
  private var number = 0
  /// Lines that were put back. The next one is last.
  private var waiting: [Line] = []
  /// All lines so far, as long as they may be needed again.
  private var kept: [Line]? = []
  private var failure: ToolError?
  let dialect: TableDialect

  /// - Parameter reader: reads lines of text in the dialect's encoding.
  package init(
    _ reader: consuming RecordReader, name: String, dialect: TableDialect = TableDialect()
  ) {
    self.dialect = dialect
    self.reader = reader
    self.name = name
  }

  /// Whether ``next()`` will probably return without waiting.
  var isReady: Bool { !waiting.isEmpty || reader.isReady }

  mutating func next() throws(ToolError) -> Line? {
    if let line = waiting.popLast() { return line }
    if let failure { throw failure }
    do throws(ToolError) {
      guard let bytes = try reader.next() else { return nil }
      number += 1
      let line = Line(number: number, bytes: bytes, lacksEnd: reader.lacksTerminator)
      kept?.append(line)
      return line
    } catch {
      failure = error
      throw error
    }
  }

  /// Ends the input unless a line is UTF-8.
  func requireUTF8(_ line: Line) throws(ToolError) { try reader.requireUTF8(line.bytes, number: line.number) }

  /// Reads the row that begins with a line, and returns the further lines that it took. If the row is not well formed,
  /// the caller puts those back.
  ///
  /// - Parameter width: no cell after so many goes on in the next line. Otherwise each of many wrong rows could read to the end.
  mutating func row(
    from first: Line, separator: UInt8, width: Int = .max, lineLimit: Int = .max
  ) throws(ToolError) -> (row: TableRow, others: [Line]) {
    var (row, others, size) = (TableRow(separator: separator, hasExactCells: dialect.hasExactCells), [Line](), 0)
    row.take(first.bytes)
    while row.isOpen, !row.hasStrayText, row.cells.count <= width, others.count < lineLimit,
      size <= RequestReader.maximumSize, let line = try next()
    {
      others.append(line)
      size += line.bytes.count + 1
      row.take(line.bytes)
    }
    return (row, others)
  }

  /// Goes back to the first line. Not possible after ``settle()``.
  mutating func restart() { if let kept { waiting = kept.reversed() } }

  mutating func settle() { kept = nil }

  /// Puts lines back. They are read again in the same order.
  mutating func putBack(_ lines: some BidirectionalCollection<Line>) { waiting += lines.reversed() }
}

/// Splits a row of a table into cells. Inside quotation marks, a row may continue on further lines (RFC 4180).
struct TableRow {
  private let separator: UInt8
  private let hasExactCells: Bool
  private(set) var cells: [String] = []
  /// The places of the cells that are only two quotation marks.
  private(set) var emptyTexts: Set<Int> = []
  private var cell: [UInt8] = []
  /// Whether the current cell is in quotation marks.
  private var isQuoted = false
  /// Whether a quotation mark is still open, so that the row continues on the next line.
  private(set) var isOpen = false
  /// Whether text follows a closing quotation mark. That mark was then meant to open a cell, or to be part of one.
  private(set) var hasStrayText = false

  /// Whether the last finished cell is in quotation marks, which shows that it is whole.
  private(set) var endsQuoted = false

  /// Whether the first cell is in quotation marks.
  private(set) var beginsQuoted = false

  init(separator: UInt8, hasExactCells: Bool = false) {
    (self.separator, self.hasExactCells) = (separator, hasExactCells)
  }

  var isWellFormed: Bool { !isOpen && !hasStrayText }

  /// Adds a line. The row is complete unless it ``isOpen`` afterwards.
  mutating func take(_ line: [UInt8]) {
    if isOpen { cell.append(0x0a) }
    var position = 0
    while position < line.count {
      let byte = line[position]
      position += 1
      if isOpen {
        if byte != UInt8(ascii: "\"") {
          cell.append(byte)
        } else if position < line.count, line[position] == UInt8(ascii: "\"") {
          cell.append(byte)
          position += 1
        } else {
          isOpen = false
        }
      } else if byte == separator {
        endCell()
      } else if byte == UInt8(ascii: "\""), !isQuoted, cell.allSatisfy({ $0 == 0x20 }) {
        (isQuoted, isOpen) = (true, true)
        cell.removeAll(keepingCapacity: true)
      } else if !isQuoted || byte != 0x20 {
        hasStrayText = hasStrayText || isQuoted
        cell.append(byte)
      }
    }
    if !isOpen { endCell() }
  }

  private mutating func endCell() {
    if isQuoted, cell.isEmpty { emptyTexts.insert(cells.count) }
    if cells.isEmpty { beginsQuoted = isQuoted }
    cells.append(text)
    cell.removeAll(keepingCapacity: true)
    (endsQuoted, isQuoted) = (isQuoted, false)
  }

  private var text: String {
    var text = cell[...]
    if !isQuoted {
      while text.first == 0x20 { text.removeFirst() }
      while text.last == 0x20 { text.removeLast() }
    } else if !hasExactCells, text.first == UInt8(ascii: "'"), TableWriter.looksLikeFormula(text) {
      text.removeFirst()
    }
    return String(decoding: text, as: UTF8.self)
  }
}

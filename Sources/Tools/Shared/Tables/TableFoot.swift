/// Recognizes the rows that people put below the records of a table: totals, and notes.
struct TableFoot {
  enum Totals {
    /// Each number of the row is the sum of its column, and the row has nothing else but a label.
    case certain
    case likely
    /// The row has only the label, which a record may have too, such as a company called Total.
    case ifLast
  }

  /// The sums of the columns: over all records, and over those since the last row of totals.
  private var sums: (all: [Double], section: [Double])
  private var recordCount = 0
  /// What earlier records have had, so that it is no sign of a foot in this table.
  private var usual = (label: false, emptyStart: false, gap: false, loneCell: false, prose: false)
  private var rowCount = 0

  private static let labels: Set = [
    "total", "totals", "grand total", "subtotal", "sub-total", "sum", "summe", "gesamt", "gesamtergebnis", "totale",
    "totaal", "total général", "total general", "合計", "合计", "总计",
  ]

  init(width: Int) { sums = (Array(repeating: 0, count: width), Array(repeating: 0, count: width)) }

  /// Takes the next row that is not empty.
  mutating func isNote(_ cells: [String], followsGap: Bool) -> Bool {
    defer { rowCount += 1 }
    guard sums.all.count > 1, let text = cells.first else { return false }
    let isLone = cells.dropFirst().allSatisfy(\.isEmpty)
    let isProse = (isLone || !usual.prose) && Self.isProse(text)
    let isTitled = isProse && ["source:", "sources:", "note:", "notes:"].contains { text.lowercased().hasPrefix($0) }
    let standsOut = followsGap && !usual.gap || isProse && !usual.prose
    if rowCount > 0, isLone && !usual.loneCell && standsOut || isTitled && !usual.prose { return true }
    usual.gap = usual.gap || followsGap && rowCount == 1
    (usual.loneCell, usual.prose) = (usual.loneCell || isLone, usual.prose || isProse)
    return false
  }

  private static func isProse(_ text: String) -> Bool {
    let bytes = text.utf8
    guard bytes.contains(0x20) else { return false }
    return "*#(©".utf8.contains(bytes.first ?? 0) || zip(bytes, bytes.dropFirst()).contains { $0 == 0x3a && $1 == 0x20 }
      || bytes.count { $0 == 0x20 } >= 4
  }

  /// Whether a row needs a look at its ``totals(_:numbers:)``.
  func mayBeTotals(_ cells: [String]) -> Bool {
    guard recordCount > 0 else { return false }
    return cells[0].isEmpty && !usual.emptyStart || !usual.label && Self.label(cells) != nil
  }

  /// - Parameter numbers: the value of each cell that is a number.
  func totals(_ cells: [String], numbers: [Double?]) -> Totals? {
    let (label, found) = (Self.label(cells), numbers.indices.filter { numbers[$0] != nil })
    let matching = found.filter { place in
      let number = numbers[place] ?? 0
      return [sums.all[place], sums.section[place]].contains { abs($0 - number) <= 1e-9 * abs(number) }
    }
    guard matching.contains(where: { numbers[$0] != 0 }), recordCount > 1 || label != nil else {
      return label?.isWhole == true ? .ifLast : nil
    }
    let hasNothingElse = cells.count { !$0.isEmpty } == matching.count + 1
    return label?.isWhole == true && hasNothingElse && recordCount > 1 ? .certain : .likely
  }

  mutating func noteTotals() { sums.section = sums.section.map { _ in 0 } }

  mutating func noteRecord(_ cells: [String], numbers: [Double?]) {
    for case (let place, let number?) in numbers.enumerated() {
      sums.all[place] += number
      sums.section[place] += number
    }
    recordCount += 1
    if cells[0].isEmpty { usual.emptyStart = true }
    if recordCount == 1, Self.label(cells) != nil { usual.label = true }
  }

  /// The first cell with text, if it is or begins with a word for totals.
  private static func label(_ cells: [String]) -> (text: String, isWhole: Bool)? {
    guard let text = cells.first(where: { !$0.isEmpty }), let first = text.utf8.first,
      first > 127 || "tsg".utf8.contains(first | 32), text.utf8.count <= 40, text.utf8.last?.isDigit == false
    else { return nil }
    let words = String(text.lowercased().prefix { $0 != ":" })
    return labels.contains(words) ? (text, true) : words.hasPrefix("total ") ? (text, false) : nil
  }
}

/// Recognizes the rows that people put around the records of a table: units, totals, and notes.
struct TableFoot {
  enum Totals {
    /// Each number of the row is the sum of its column, and the row has nothing else but a label.
    case certain
    case likely
    /// A record may look the same, such as a company called Total.
    case ifLast
  }

  /// The sums of the columns: over all records, and over those since the last row of totals.
  private var sums: (all: [Double], section: [Double])
  private var recordCount = 0
  /// Which cells the last record had.
  private var filled: [Bool] = []
  /// What earlier records have had, so that it is no sign of a foot in this table.
  private var usual = (label: false, gap: false, prose: false)
  private var rowCount = 0

  private static let labels: Set = [
    "total", "totals", "grand total", "grand totals", "subtotal", "sub-total", "sum", "average", "summe", "gesamt",
    "insgesamt", "gesamtergebnis", "totale", "totaal", "total général", "total general", "合計", "合计", "总计",
  ]

  init(width: Int) { sums = (Array(repeating: 0, count: width), Array(repeating: 0, count: width)) }

  /// Whether a reader could take a record that begins with this text for a foot.
  static func mayBegin(with text: String, isAlone: Bool) -> Bool {
    isLabel(text) || isTitleOfNote(text) || isAlone && isProse(text)
  }

  /// Whether the row below the header has only units, such as `(kg)` and `$`.
  func hasUnits(_ cells: [String]) -> Bool {
    rowCount == 0 && cells[0].count <= 1 && cells[0].first?.isLetter != true
      && cells.contains { $0.count > 0 && $0 != "-" }
      && cells.allSatisfy { cell in
        ["", "-"].contains(cell) || NumberCell.commonUnits.contains(cell)
          || "([".contains(cell.prefix(1)) && cell.dropFirst().first?.isLetter == true
      }
  }

  /// Takes the next row that is not empty.
  ///
  /// - Returns: whether the row is a note, unless a record follows it.
  mutating func mayBeNote(_ cells: [String], followsGap: Bool) -> Bool {
    defer { rowCount += 1 }
    guard sums.all.count > 1, let text = cells.first else { return false }
    let isAlone = cells.dropFirst().allSatisfy(\.isEmpty)
    if rowCount > 0, isAlone, followsGap && !usual.gap || !usual.prose && Self.isProse(text) { return true }
    if rowCount > 0, !usual.prose, cells.contains(""), Self.isTitleOfNote(text) { return true }
    usual.gap = usual.gap || followsGap && rowCount == 1
    usual.prose = usual.prose || Self.isProse(text)
    return false
  }

  private static func isProse(_ text: String) -> Bool {
    let spaceCount = text.utf8.count { $0 == 0x20 }
    return spaceCount >= 2 || spaceCount == 1 && (text.contains(":") || "*#(©".contains(text.prefix(1)))
  }

  private static func isTitleOfNote(_ text: String) -> Bool {
    guard let first = text.utf8.first, "sn".utf8.contains(first | 32) else { return false }
    return ["source", "sources", "note", "notes"].contains(text.prefix(8).lowercased().prefix { $0 != ":" })
  }

  private static func isLabel(_ text: String) -> Bool {
    guard let first = text.utf8.first, first > 127 || "tsgai".utf8.contains(first | 32), 3...16 ~= text.utf8.count,
      text.utf8.last?.isDigit == false
    else { return false }
    return labels.contains(String(text.lowercased().prefix { $0 != ":" }))
  }

  /// - Parameter numbers: the value of each cell that is a number.
  func totals(_ cells: [String], numbers: [Double?]) -> Totals? {
    guard recordCount > 0 else { return nil }
    let hasLabel = !usual.label && cells.first { !$0.isEmpty }.map(Self.isLabel) == true
    func isSum(_ place: Int) -> Bool {
      guard let number = numbers[place] else { return false }
      return min(abs(sums.all[place] - number), abs(sums.section[place] - number)) <= 1e-9 * abs(number)
    }
    guard recordCount > 1, numbers.indices.contains(where: { numbers[$0] != 0 && isSum($0) }) else {
      return hasLabel ? .ifLast : nil
    }
    let (sumCount, cellCount) = (numbers.indices.count(where: isSum), cells.count { !$0.isEmpty })
    let hasGap = zip(cells, filled).contains { $0.isEmpty && $1 }
    // In a table of a name and a number, a sum is too little evidence to skip a row.
    if hasLabel { return cellCount == sumCount + 1 && (hasGap || sumCount > 1) ? .certain : .likely }
    // A label stands before the sums. Otherwise the third of the ids 1, 2 and 3 would look like a sum.
    let labelCount = numbers[0] == nil ? 1 : 0
    return hasGap && cellCount <= sumCount + labelCount || cells.contains(where: Self.isLabel) ? .ifLast : nil
  }

  mutating func noteTotals() { sums.section = sums.section.map { _ in 0 } }

  mutating func noteRecord(_ cells: [String], numbers: [Double?]) {
    for case (let place, let number?) in numbers.enumerated() {
      sums.all[place] += number
      sums.section[place] += number
    }
    recordCount += 1
    filled.removeAll(keepingCapacity: true)
    for cell in cells { filled.append(!cell.isEmpty) }
    if recordCount == 1, cells.first(where: { !$0.isEmpty }).map(Self.isLabel) == true { usual.label = true }
  }
}

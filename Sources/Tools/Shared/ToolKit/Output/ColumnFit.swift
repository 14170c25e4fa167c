/// Decides how the columns of a table share the width of a terminal.
enum ColumnFit {
  /// The spaces between two columns.
  static let gap = 2
  /// A text that is cut to fewer columns than this tells a reader too little.
  static let leastCutWidth = 16

  /// The width of each column, or nil for a column that is left out. The result is nil if the table cannot fit.
  ///
  /// Text is cut before any column is left out, and the widest text is cut first.
  ///
  /// - Parameter wanted: the width of each column's widest cell.
  static func widths(of columns: [Table.Column], wanted: [Int], within limit: Int) -> [Int?]? {
    let least = zip(columns, wanted).map { column, wanted in
      column.isCut ? min(wanted, max(leastCutWidth, BriefText.width(column.title))) : wanted
    }
    var shown = Array(columns.indices)
    func excess(_ widths: [Int]) -> Int { shown.reduce(-gap) { $0 + widths[$1] + gap } - limit }

    while excess(least) > 0 {
      let ranked = shown.compactMap { index in columns[index].dropRank.map { (rank: $0, index: index) } }
      guard let dropped = ranked.min(by: { $0.rank < $1.rank }) else { return nil }
      shown.removeAll { $0 == dropped.index }
    }
    var widths = wanted.map { min($0, limit) }
    while excess(widths) > 0 {
      let cuttable = shown.filter { widths[$0] > least[$0] }
      guard let widest = cuttable.max(by: { widths[$0] < widths[$1] }) else { break }
      widths[widest] -= 1
    }
    return columns.indices.map { shown.contains($0) ? widths[$0] : nil }
  }
}

import JSON

extension TableHeader {
  /// A cell that shows the header to be a row of data: each column of numbers, dates or booleans has one of its kind on top.
  ///
  /// - Parameter firstRecord: the row below.
  func cellOfData(above columns: [ColumnSurvey], _ firstRecord: JSON, _ options: SurveyOptions) -> String? {
    var typed: [(cell: String, below: String)] = []
    for (cell, column) in zip(cells, columns) where column.kinds.count == 1 && column.kinds != [.string] {
      var alone = ColumnSurvey(column.name, mayBeKey: false, options)
      alone.add(SampleCell(line: 0, text: cell))
      if alone.kinds.isEmpty { continue }
      guard alone.kinds == column.kinds else { return nil }
      typed.append((cell, firstRecord[column.name]?.string ?? ""))
    }
    // Columns are also named after years, after their places, or after the steps of a scale.
    func isYear(_ text: String) -> Bool { Int(text).map { 1800...2100 ~= $0 } == true }
    if typed.allSatisfy({ isYear($0.cell) }), !typed.allSatisfy({ isYear($0.below) }) { return nil }
    let numbers = cells.compactMap { Double($0) }
    let steps = zip(numbers, numbers.dropFirst()).map { $1 - $0 }
    let isEven = steps.allSatisfy { $0 > 0 && abs($0 - steps[0]) < 1e-9 }
    let hasOnlyPlaces = cells.drop(while: \.isEmpty).enumerated().allSatisfy { $1 == "\($0)" }
    return hasOnlyPlaces || isEven && numbers.count >= max(3, typed.count) ? nil : typed.first?.cell
  }
}

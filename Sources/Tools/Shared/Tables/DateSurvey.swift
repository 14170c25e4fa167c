import Definitions

/// What the dates of a column have shown, apart from those in ISO 8601.
struct DateSurvey {
  /// The orders in which all cells so far are dates.
  private(set) var orders: [ColumnSpelling.DateOrder]
  private(set) var first: (date: DateCell, cell: SampleCell)?
  /// The first cell whose meaning depends on the order.
  private(set) var open: (date: DateCell, cell: SampleCell)?
  /// The cell that has left no order.
  private(set) var misfit: SampleCell?
  private(set) var hasShortYear = false
  let firstYear: Int
  private let isChosen: Bool

  /// Without a first year, that of POSIX's `strptime` counts.
  init(chosen: ColumnSpelling.DateOrder?, firstYear: Int?) {
    orders = chosen.map { [$0] } ?? ColumnSpelling.DateOrder.allCases
    (isChosen, self.firstYear) = (chosen != nil, firstYear ?? 1_969)
  }

  /// - Returns: whether the cell is a date in any order.
  mutating func add(_ date: DateCell, _ cell: SampleCell) -> Bool {
    let fits = { [isChosen, firstYear] (order: ColumnSpelling.DateOrder) in
      (isChosen || date.isUsual(order)) && date.time(order, firstYear: firstYear) != nil
    }
    let left = orders.filter(fits)
    guard !left.isEmpty || ColumnSpelling.DateOrder.allCases.contains(where: fits) else { return false }
    (orders, first, hasShortYear) = (left, first ?? (date, cell), hasShortYear || date.hasShortYear)
    if left.isEmpty { misfit = misfit ?? cell }
    if open == nil, date.evidentOrder == nil { open = (date, cell) }
    return true
  }
}

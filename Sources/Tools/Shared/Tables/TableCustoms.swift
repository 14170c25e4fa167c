import Definitions

/// How a table writes numbers and dates, for the columns whose own cells allow several readings. The user can say it;
/// otherwise the other columns do, if they agree.
struct TableCustoms {
  /// Nil for JSON.
  let separator: UInt8?
  private(set) var number: ColumnSpelling.Number?
  private(set) var date: ColumnSpelling.DateOrder?
  /// What the user has said for all columns.
  let given: (number: ColumnSpelling.Number?, date: ColumnSpelling.DateOrder?)
  let hasFirstYear: Bool

  init(_ columns: [ColumnSurvey], separator: UInt8?, _ options: SurveyOptions) {
    let general = options.spelling.filter { $0.column == nil }
    given = (general.compactMap(\.number).last, general.compactMap(\.date).last)
    (self.separator, hasFirstYear) = (separator, options.firstYear != nil)
    var (numbers, dates) = (Set<ColumnSpelling.Number>(), Set<ColumnSpelling.DateOrder>())
    // Only a column that is numbers or dates by its own cells shows a custom.
    for column in columns where column.choice == nil {
      let (kind, fitting) = (ColumnChoice(column, self).kind, column.numbers.filter { $0.misfit == nil })
      if kind == .int || kind == .float64, fitting.count == 1 { numbers.insert(fitting[0].spelling) }
      if kind == .date, column.dates.orders.count == 1, column.dates.open != nil {
        dates.formUnion(column.dates.orders)
      }
    }
    number = given.number ?? (numbers.count == 1 ? numbers.first : nil)
    date = given.date ?? (dates.count == 1 ? dates.first : nil)
  }
}

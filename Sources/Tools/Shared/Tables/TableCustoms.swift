import Definitions

/// How a table writes numbers and dates, for the columns whose own cells allow several readings. The user can say it;
/// otherwise the other columns do, if they agree.
struct TableCustoms {
  /// Nil for JSON.
  let separator: UInt8?
  let number: ColumnSpelling.Number?
  let date: ColumnSpelling.DateOrder?
  let hasFirstYear: Bool

  init(_ columns: [ColumnSurvey], separator: UInt8?, _ options: SurveyOptions) {
    var (numbers, dates) = (Set<ColumnSpelling.Number>(), Set<ColumnSpelling.DateOrder>())
    for column in columns where column.choice == nil {
      let fitting = column.numbers.filter { $0.misfit == nil }
      if column.kinds == [.int], fitting.count == 1, let only = fitting.first, only.objection == nil,
        only.versions == nil,
        only.spelling == .point || only.isNoList || separator != UInt8(ascii: ",")
      {
        numbers.insert(only.spelling)
      }
      if column.kinds == [.date], column.dates.orders.count == 1, column.dates.open?.date.namesMonth == false {
        dates.formUnion(column.dates.orders)
      }
    }
    let general = options.spelling.filter { $0.column == nil }
    number = general.compactMap(\.number).last ?? (numbers.count == 1 ? numbers.first : nil)
    date = general.compactMap(\.date).last ?? (dates.count == 1 ? dates.first : nil)
    (self.separator, hasFirstYear) = (separator, options.firstYear != nil)
  }
}

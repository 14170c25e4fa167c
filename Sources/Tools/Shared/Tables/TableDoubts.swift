import Definitions

/// What only the end of a table shows about its rows. A table that gives a schema and each later load get the same warnings.
struct TableDoubts {
  /// The first cell with text in the latest row.
  private var lastLabel: String?
  /// The columns of fractions, each with its place in a row.
  private var numbers: [(place: Int, name: String, survey: NumberSurvey)] = []

  /// - Parameter fields: the member of each column that has one.
  init(_ fields: [RequestField?]) {
    for (place, field) in fields.enumerated() {
      // A spelling of numbers says that the user, or the first table, has ruled versions out.
      guard let field, case .number(isWhole: false) = field.cell, field.spelling?.number == nil else { continue }
      numbers.append((place, field.name, NumberSurvey(.point)))
    }
  }

  mutating func add(_ cells: [String], line: Int) {
    lastLabel = cells.first { !$0.isEmpty }
    for index in numbers.indices where numbers[index].survey.mayHaveVersions && numbers[index].place < cells.count {
      let text = cells[numbers[index].place]
      guard let number = NumberCell(text, units: []) else { continue }
      _ = numbers[index].survey.add(number, SampleCell(line: line, text: text))
    }
  }

  var warnings: [String] {
    var found = numbers.compactMap { column in
      column.survey.twins.map { "\(column.name): \($0) and \($1) are read as the same number" }
        ?? column.survey.versions.map { "\(column.name): \($0) and \($1) may be versions, but are read as numbers" }
    }
    if let lastLabel, ["total", "totals", "grand total"].contains(lastLabel.lowercased().prefix { $0 != ":" }) {
      found.append(
        "the last row is labelled \(lastLabel) and looks like a row of totals, but is treated "
          + "as a record; to drop that row, pipe the table through `sed '$d'`")
    }
    return found
  }
}

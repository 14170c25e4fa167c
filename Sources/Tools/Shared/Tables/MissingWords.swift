/// The cells that mean no value in a column of numbers, dates or booleans.
enum MissingWords {
  /// What R, SQL and others write. These also count in the columns of other types, except text.
  static let ofPrograms: Set = ["NA", "N/A", "#N/A", "NaN", "nan", "NULL", "null", "\\N"]

  /// What spreadsheets, statistics programs and offices write.
  static let ofPeople: Set = [
    "-", "--", "---", "–", "—", ".", "..", "...", "…", "?", "*", "**", "n/a", "n.a.", "N.A.", "na", "None", "Null",
    "NaT", "<NA>", "#DIV/0!", "#VALUE!", "#NULL!",
  ]
}

import ByteCoding
import Definitions
import JSON
import SchemaJSON

/// What the values of one column have shown so far. A ``ColumnChoice`` draws the conclusions.
struct ColumnSurvey {
  enum Kind: String { case bool, int, bigint, float64, date, string, json }

  let name: String
  let choice: SurveyOptions.Choice?
  /// From `--type`.
  let givenType: String?
  /// What the header has, if the column needed another name.
  var header: String?
  private(set) var count = 0
  /// The cells of two quotation marks, which only text keeps apart from none.
  private(set) var emptyTextCount = 0
  /// The cells like `NA`, which mean no value outside text in every table.
  private(set) var commonWordCount = 0
  /// The further words for no value that it has, and how many cells they are.
  private(set) var missing: (words: [String], count: Int) = ([], 0)
  /// Whether JSON has had values that a field of text would refuse.
  private(set) var hasOtherThanText = false
  /// In a table, all numbers count as `int`.
  private(set) var kinds: [Kind] = []
  private(set) var hasNegative = false
  /// The first few different values that make it text, and the number of all such.
  private(set) var texts: (samples: [SampleCell], count: Int) = ([], 0)
  /// The first value of a second kind.
  private(set) var firstOther: SampleCell?
  private(set) var numbers = ColumnSpelling.Number.allCases.map { NumberSurvey($0) }
  private(set) var dates: DateSurvey
  /// The hashes of its cells and of their values, as long as it may be in the key. Equal ones of different cells only cost it
  /// that place. Dates whose order is not decided yet are kept whole.
  private(set) var seen: (cells: Set<Int>, values: Set<Int>, dates: [DateCell])?
  let isInKey: Bool
  /// Has the words of `--missing`.
  private(set) var given = ColumnSpelling()

  static let sampleCount = 4

  init(_ name: String, mayBeKey: Bool, _ options: SurveyOptions) {
    let choice = options.choice(for: name)
    (self.name, self.choice, givenType) = (name, choice, options.type(of: name))
    isInKey = options.key.map(TableHeader.fieldName).containsExactly(name)
    dates = DateSurvey(chosen: choice?.date, firstYear: options.firstYear)
    if mayBeKey || isInKey { seen = ([], [], []) }
    (given.missing, given.number) = (options.missing, choice?.number)
  }

  /// Takes a member of a record in JSON.
  mutating func add(_ value: JSON, line: Int) {
    guard !value.isNull else { return }
    let time = value.string.flatMap(DateCell.isoTime)
    let kind = time == nil ? Self.kind(of: value) : .date
    if kind != .string, kind != .date { hasOtherThanText = true }
    if value.double ?? 0 < 0 { hasNegative = true }
    note(kind, SampleCell(line: line, text: value.string ?? (seen == nil ? "" : value.text())), value: time)
  }

  mutating func add(_ cell: SampleCell) {
    let (text, size) = (cell.text, cell.text.utf8.count)
    if size == 0 { return emptyTextCount += 1 }
    // A key always has a value, so NA is Namibia there.
    let mayBeWord = !isInKey && size <= 7 && text.utf8.last?.isDigit != true
    if mayBeWord, MissingWords.ofPrograms.contains(text) {
      commonWordCount += 1
      return noteKey(text, value: Int?.none)
    }
    if let word = mayBeWord && MissingWords.ofPeople.contains(text) ? text : given.missingWord(text) {
      if !missing.words.contains(word) { missing.words.append(word) }
      missing.count += 1
      return noteKey(text, value: Int?.none)
    }
    // No further cell can change the type, and among so many texts a number would be no surprise.
    if texts.samples.count == Self.sampleCount, kinds.count > 1 || texts.count > 1_000 {
      return note(.string, cell, value: Int?.none)
    }
    if size < 16, size == 1 || text.utf8.first != 48, text.utf8.allSatisfy(\.isDigit) {
      for place in numbers.indices { numbers[place].add(digits: cell) }
      return note(.int, cell, value: Int(text).map { Double($0) })
    }
    if let time = DateCell.isoTime(text) { return note(.date, cell, value: time) }
    if mayBeWord, 4...5 ~= size, Bool(text.lowercased()) != nil { return note(.bool, cell, value: Int?.none) }
    if !(97...122).contains((text.utf8.first ?? 0) | 32), let number = NumberCell(text, units: NumberCell.commonUnits) {
      var value: Double?
      for place in numbers.indices where value == nil || numbers[place].misfit == nil {
        // A key is a whole number, which is the larger one of two readings.
        if let found = numbers[place].add(number, cell), abs(found) >= abs(value ?? 0) { value = found }
      }
      if value != nil { return note(.int, cell, value: value) }
    }
    if let date = DateCell(text), dates.add(date, cell) { return note(.date, cell, value: Int?.none, date: date) }
    note(.string, cell, value: Int?.none)
  }

  private mutating func note(_ kind: Kind, _ cell: SampleCell, value: (some Hashable)?, date: DateCell? = nil) {
    count += 1
    if !kinds.contains(kind) {
      kinds.append(kind)
      if kinds.count == 2 { firstOther = cell }
    }
    if kind == .string {
      texts.count += 1
      if texts.samples.count < Self.sampleCount, !texts.samples.contains(where: { $0.text == cell.text }) {
        texts.samples.append(cell)
      }
    }
    noteKey(cell.text, value: value, date: date)
  }

  private mutating func noteKey(_ text: String, value: (some Hashable)?, date: DateCell? = nil) {
    guard seen != nil else { return }
    let hash = ExactText(text).hashValue
    if date == nil { seen?.values.insert(value?.hashValue ?? hash) }
    let isNew = seen?.cells.insert(hash).inserted == true
    if isNew, let date { seen?.dates.append(date) }
    if !isInKey, !isNew || !(1...RecordCollection.maximumKeySize).contains(text.utf8.count) { seen = nil }
  }

  /// Whether it may be in the key, and its different cells are different values when dates are read in an order.
  func keepsCellsApart(_ order: ColumnSpelling.DateOrder?) -> Bool {
    guard let seen else { return false }
    let times = seen.dates.compactMap { $0.time(order ?? .dayFirst, firstYear: dates.firstYear)?.hashValue }
    return seen.values.union(times).count == seen.cells.count
  }

  /// Whether the header has no name for it, or the one that pandas or readr has made up for such a column.
  var isUnnamed: Bool { header == "" || name.hasPrefix("Unnamed: ") || name == TableHeader.fieldName("...1") }

  private static func kind(of value: JSON) -> Kind {
    if value.string != nil { return .string }
    if value.bool != nil { return .bool }
    if let number = value.integer { return number.magnitude < 1 << 52 ? .int : .bigint }
    if let digits = value.exactNumber { return digits.dropFirst().allSatisfy(\.isNumber) ? .bigint : .float64 }
    return value.double == nil ? .json : .float64
  }
}

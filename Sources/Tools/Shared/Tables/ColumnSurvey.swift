import ByteCoding
import Definitions
import JSON
import SchemaJSON

/// What the values of one column have shown so far.
struct ColumnSurvey {
  private enum Kind: String { case bool, int, bigint, float64, date, string, json }

  let name: String
  private(set) var count = 0
  /// The cells that only text keeps apart from none: two quotation marks, and `NA` and its like.
  private var emptyTextCount = 0
  /// Whether JSON has had values that a field of text would refuse.
  private var hasOtherThanText = false
  private var kinds: Set<Kind> = []
  private var hasNegative = false
  /// The first value that makes it text, and its line.
  private var firstText: (line: Int, text: String)?
  /// The hashes of its values, as long as it may be the key. Equal ones of different values only cost it that place.
  private var seen: Set<Int>?

  init(_ name: String, mayBeKey: Bool) { (self.name, seen) = (name, mayBeKey ? [] : nil) }

  /// - Parameter separator: that of a table, whose cells are all text; nil for JSON.
  mutating func add(_ value: JSON, line: Int, separator: UInt8?) {
    guard !value.isNull else { return }
    guard separator == nil || value != "" && !TableReader.wordsForNone.contains(value.string ?? "") else {
      return emptyTextCount += 1
    }
    let kind = value.string.map { Self.kind(of: $0, separator: separator) } ?? Self.kind(of: value)
    count += 1
    kinds.insert(kind)
    if kind == .string, firstText == nil { firstText = (line, value.string ?? "") }
    if separator == nil, kind != .string, kind != .date { hasOtherThanText = true }
    guard seen != nil else { return }
    let text = value.string ?? value.text()
    hasNegative = hasNegative || text.hasPrefix("-")
    let hash = kind == .date ? (try? DateText.parse(text)).hashValue : ExactText(text).hashValue
    if !(1...RecordCollection.maximumKeySize).contains(text.utf8.count) || seen?.insert(hash).inserted != true {
      seen = nil
    }
  }

  private var kind: Kind {
    if kinds.count == 1, let only = kinds.first { return only == .bigint && !hasOtherThanText ? .string : only }
    if kinds == [.int, .float64] { return .float64 }
    if kinds == [.int, .bigint], hasOtherThanText { return .bigint }
    return hasOtherThanText ? .json : .string
  }

  var type: String { kind.rawValue }
  var keyType: String { kind == .int && !hasNegative ? "uint" : type }
  var mayBeInKey: Bool { [.int, .date, .string].contains(kind) }
  var valueCount: Int { count + (kind == .string ? emptyTextCount : 0) }
  var isUnique: Bool { seen != nil }

  /// Why it is text, where that may surprise.
  var reason: String? {
    guard kind == .string, let (line, text) = firstText,
      kinds.count > 1 || text.first?.isNumber == true && !text.contains(where: \.isLetter)
    else { return nil }
    return "line \(line) has \(text.prefix(40))"
  }

  private static func kind(of value: JSON) -> Kind {
    if value.bool != nil { return .bool }
    if let number = value.integer { return number.magnitude < 1 << 52 ? .int : .bigint }
    if let digits = value.exactNumber { return digits.dropFirst().allSatisfy(\.isNumber) ? .bigint : .float64 }
    return value.double == nil ? .json : .float64
  }

  /// A text is a number only if nothing but its spelling is lost: not 00501, +4930, or more digits than a number keeps.
  private static func kind(of text: String, separator: UInt8?) -> Kind {
    if text.utf8.count >= 8, (try? DateText.parse(text)) != nil { return .date }
    guard let separator else { return .string }
    if text.utf8.count <= 5, ["true", "false"].contains(text.lowercased()) { return .bool }
    let digits = text.utf8.dropFirst(text.hasPrefix("-") ? 1 : 0)
    let whole = digits.prefix { 48...57 ~= $0 }
    guard whole.count < 2 || whole.first != 48, !whole.isEmpty || digits.first == 46 else { return .string }
    if whole.count == digits.count { return text == "-0" ? .float64 : whole.count < 16 ? .int : .bigint }
    let figures = digits.prefix { $0 | 32 != 101 }.filter { 48...57 ~= $0 }.drop { $0 == 48 }.reversed().drop {
      $0 == 48
    }
    guard figures.count <= 17, whole.count < 16, separator != 44 || !digits.contains(44),
      let number = (try? CellType.number(isWhole: false).value(text))?.double, number.isFinite,
      number != 0 || figures.isEmpty
    else { return .string }
    return .float64
  }
}

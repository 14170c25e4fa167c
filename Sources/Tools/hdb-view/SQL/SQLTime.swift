import SchemaJSON

/// The texts that stand for times in SQL, which has no type for them.
///
/// A *plain* time is in UTC, and is written as SQLite's functions write it: `2012-01-31`, `2012-01-31 08:00:00` or
/// `2012-01-31 08:00:00.250`. A column of dates holds the shortest of these forms for each value.
enum SQLTime {
  /// A plain time that is cut short goes on like this.
  static let zeros = "0000-00-00 00:00:00.000"
  private static let lowest = Array(zeros.utf8)
  private static let highest = Array("9999-19-39 29:59:59.999".utf8)
  private static let monthLengths = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]

  /// The plain form of a time; its milliseconds outside the years 0 to 9999, which SQLite does not know.
  static func text(_ time: Int64) -> String {
    guard let text = DateText.text(time) else { return String(time) }
    let bytes = text.utf8.filter { $0 != UInt8(ascii: "Z") }.map { $0 == UInt8(ascii: "T") ? UInt8(ascii: " ") : $0 }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The time of a text in any spelling that `--where` takes. A number of up to ten digits is not taken for
  /// milliseconds, since it is more likely a year, or a count of seconds.
  static func time(_ text: String) -> Int64? {
    // The caller treats any other text as text, so the reason does not matter.
    guard let number = Int64(text) else { return try? DateText.parse(text) }
    return 0..<10_000_000_000 ~= number || DateText.isCompactTime(number) ? nil : number
  }

  static func isPlain(_ text: UnsafeRawBufferPointer) -> Bool {
    (text.count == 10 || text.count == 19 || text.count == 23) && beginsPlainTime(text)
  }

  static func isYearOrMonth(_ text: UnsafeRawBufferPointer) -> Bool {
    (text.count == 4 || text.count == 7) && beginsPlainTime(text)
  }

  /// Whether a text is the beginning of a plain time that exists, such as `2012-02`, but not `2012-02-30`.
  static func beginsPlainTime(_ text: UnsafeRawBufferPointer) -> Bool {
    guard 4...lowest.count ~= text.count, text.indices.allSatisfy({ lowest[$0] <= text[$0] && text[$0] <= highest[$0] })
    else { return false }
    // The two digits at a place. A field that is cut off passes as 1.
    func field(_ place: Int) -> Int {
      place + 2 > text.count ? 1 : Int(text[place] & 15) * 10 + Int(text[place + 1] & 15)
    }
    let (month, day, hour) = (field(5), field(8), field(11))
    guard month >= 1, month <= 12, day >= 1, hour < 24 else { return false }
    guard month == 2 else { return day <= monthLengths[month - 1] }
    let isLeapYear = (field(2) == 0 ? field(0) : field(2)) % 4 == 0
    return day <= (isLeapYear ? 29 : 28)
  }

  /// Compares two plain times like `memcmp`, as their sort keys would.
  static func order(plain first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer) -> Int32 {
    for place in 0..<max(first.count, second.count) {
      let left = place < first.count ? first[place] : lowest[place]
      let right = place < second.count ? second[place] : lowest[place]
      if left != right { return left < right ? -1 : 1 }
    }
    return 0
  }

  /// Bytes that sort as the times do: the longest plain form. So `2012-01` sorts just before all times of that month.
  static func sortKey(plain text: some Collection<UInt8>) -> [UInt8] { Array(text) + lowest.dropFirst(text.count) }

  static func sortKey(_ time: Int64) -> [UInt8] {
    guard DateText.text(time) == nil else { return sortKey(plain: text(time).utf8) }
    // The first byte puts the time before or after all plain ones.
    return [time < 0 ? 0x00 : 0xff] + withUnsafeBytes(of: time.bigEndian, Array.init)
  }
}

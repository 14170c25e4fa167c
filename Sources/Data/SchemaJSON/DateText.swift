package import JSON

/// Dates as in ISO 8601, and as tables have them. A time without a zone is in UTC.
package enum DateText {
  private static let day: Int64 = 86_400_000

  /// The milliseconds since 1970. Further digits of a second are cut off.
  package static func parse(_ text: String) throws(FormError) -> Int64 {
    var rest = Array(text.utf8)[...]
    func take(_ marks: String) -> UInt8? { rest.first.map(marks.utf8.contains) == true ? rest.removeFirst() : nil }
    func digits(_ counts: ClosedRange<Int>, in range: ClosedRange<Int64>) -> Int64? {
      let found = rest.prefix(counts.upperBound).prefix { 48...57 ~= $0 }
      rest.removeFirst(found.count)
      let number = found.reduce(Int64(0)) { $0 * 10 + Int64($1 - 48) }
      return counts ~= found.count && range ~= number ? number : nil
    }
    var wrong: FormError {
      FormError("expected a date like 2012-01-31 or 2012-01-31T08:00:00+01:00, found \(text.prefix(100))")
    }
    guard let year = digits(4...4, in: 0...9_999) else {
      guard !rest.isEmpty, text.first?.isNumber == true, text.split(whereSeparator: "/.-".contains).count == 3 else {
        throw wrong
      }
      throw FormError(
        "the date \(text.prefix(100)) "
          + (text.split(whereSeparator: "/.-".contains).prefix(2).contains { Int($0) ?? 0 > 12 }
            ? "does not begin with its year" : "is ambiguous, as it may begin with the day or the month")
          + ": write the year first, like 2012-01-31")
    }
    guard let mark = take("-/"), let month = digits(1...2, in: 1...12), take("-/") == mark,
      let date = digits(1...2, in: 1...days(year, month + 1) - days(year, month))
    else { throw wrong }
    var time = (days(year, month) + date - 1) * day
    guard take("Tt ") != nil else { if rest.isEmpty { return time } else { throw wrong } }
    guard let hour = digits(1...2, in: 0...23), take(":") != nil, let minute = digits(2...2, in: 0...59) else {
      throw wrong
    }
    time += (hour * 60 + minute) * 60_000
    if take(":") != nil {
      guard let second = digits(2...2, in: 0...59) else { throw wrong }
      time += second * 1_000
      if take(".") != nil {
        for scale: Int64 in [100, 10, 1] { time += scale * (digits(1...1, in: 0...9) ?? 0) }
        while take("0123456789") != nil {}
      }
    }
    _ = take(" ")
    if let sign = take("+-") {
      guard let hours = digits(2...2, in: 0...23),
        let minutes = take(":") == nil && rest.isEmpty ? 0 : digits(2...2, in: 0...59), rest.isEmpty
      else { throw wrong }
      return time + (sign == UInt8(ascii: "+") ? -60_000 : 60_000) * (hours * 60 + minutes)
    }
    guard ["", "Z", "z", "UTC"].contains(String(decoding: rest, as: UTF8.self)) else { throw wrong }
    return time
  }

  /// Whether someone who types these digits means 2015 or 20150101, and not the first hours of 1970.
  package static func looksLikeYear(_ text: String) -> Bool {
    [4, 6, 8].contains(text.utf8.count) && ["18", "19", "20"].contains(text.prefix(2)) && UInt(text) != nil
  }

  /// Refuses a number that more likely counts seconds, a spreadsheet's days, or years. As milliseconds, such a number is a time
  /// within four months of 1970-01-01. Midnights pass, since real days of that time are such numbers. The digits of a
  /// time, like 202403141030, are refused too.
  package static func requireMilliseconds(_ number: Int64) throws(FormError) {
    let isSmall = 10_000..<10_000_000_000 ~= number.magnitude && !number.isMultiple(of: day)
    guard isSmall || 1_800..<2_100 ~= number || isCompactTime(number) else { return }
    let seconds = number.magnitude < 100_000_000 || !isSmall ? "" : ", or as seconds \(text(number * 1_000) ?? "")"
    throw FormError(
      "a number in a date counts milliseconds, so \(number) is \(text(number) ?? "")\(seconds); "
        + "write the date as text, like 2012-01-31")
  }

  /// Whether a number reads as a day from 1990 to 2099 and a time, without any signs between.
  package static func isCompactTime(_ number: Int64) -> Bool {
    let minutes = number >= 10_000_000_000_000 && number % 100 < 60 ? number / 100 : number
    // A real day of 1976 begins at a whole quarter of an hour.
    return 199_001_010_000..<210_000_000_000 ~= minutes && (minutes != number || !number.isMultiple(of: 900_000))
      && 1...12 ~= minutes / 1_000_000 % 100 && 1...31 ~= minutes / 10_000 % 100 && minutes / 100 % 100 < 24
      && minutes % 100 < 60
  }

  /// A time as requests take it: milliseconds, unless those would be refused.
  package static func request(for time: Int64) -> JSON {
    (try? requireMilliseconds(time)) == nil ? .string(text(time) ?? "") : .integer(time)
  }

  /// The shortest text that gives this time again; nil outside the years 0 to 9999.
  package static func text(_ time: Int64) -> String? {
    guard days(0, 1) * day..<days(10_000, 1) * day ~= time else { return nil }
    let clock = (time % day + day) % day
    let count = (time - clock) / day
    var year = min(1_971 + count / 365, 9_999)
    while days(year, 1) > count { year -= 1 }
    let month = (1...12).last { days(year, $0) <= count } ?? 1
    func digits(_ number: Int64, _ width: Int = 2) -> String { String(String(number + 10_000).suffix(width)) }
    let date = "\(digits(year, 4))-\(digits(month))-\(digits(count - days(year, month) + 1))"
    guard clock > 0 else { return date }
    return "\(date)T\(digits(clock / 3_600_000)):\(digits(clock / 60_000 % 60)):\(digits(clock / 1_000 % 60))"
      + (clock % 1_000 == 0 ? "Z" : ".\(digits(clock % 1_000, 3))Z")
  }

  /// The days from 1970 to the first of a month, which may be the thirteenth.
  ///
  /// Every node must store the same time for a text. `timegm` would not: under a time zone such as `right/UTC` it adds
  /// leap seconds.
  private static func days(_ year: Int64, _ month: Int64) -> Int64 {
    // In years that begin with March, a leap day is the last one. Another 400 keep them positive.
    let (years, months) = month > 2 ? (year + 400, month - 3) : (year + 399, month + 9)
    return years * 365 + years / 4 - years / 100 + years / 400 + (153 * months + 2) / 5 - 865_565
  }
}

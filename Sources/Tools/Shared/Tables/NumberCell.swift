import Definitions

/// A cell that may be a number as spreadsheets show it: `-$1,234.50`, `(12)`, `1.234,5 €`, `55%`.
struct NumberCell {
  /// What the cell is under one decimal mark.
  struct Reading {
    /// As in JSON.
    var text: [UInt8] = []
    var wholeDigitCount = 0
    var hasLeadingZero = false
    /// The mark between thousands, and how often it occurs.
    var groups: (mark: UInt8, count: Int)?
    var fraction: ArraySlice<UInt8> = []
    var hasExponent = false
    /// Whether it is more likely a code such as `14E5`. Programs give an exponent a sign, or put a fraction before it.
    var isLikeCode = false

    var value: Double { Double(String(decoding: text, as: UTF8.self)) ?? .nan }
  }

  /// Accountants write -12 as `(12)` or `12-`.
  enum Sign { case minus, plus, typographicMinus, accounting }

  private(set) var sign: Sign?
  private(set) var unit: String?
  private var body: ArraySlice<UInt8>

  static let commonUnits = ["%", "$", "€", "£", "¥", "₹"]

  init?(_ cell: String, units: [String]) {
    guard cell.utf8.count <= 100, cell.utf8.contains(where: { $0.isDigit || $0 == UInt8(ascii: "-") }) else {
      return nil
    }
    body = Array(cell.utf8)[...]
    if body.contains(where: { $0 > 127 }) {
      body = Array(String(cell.map { $0.isWhitespace ? " " : $0 == "’" ? "'" : $0 }).utf8)[...]
    }
    if body.first?.isDigit != true || body.last == 0x20 { takeSign() }
    if body.first?.isDigit == true, body.last?.isDigit == true { return }
    for name in units where unit == nil { if take(name, "") || take("", name) { unit = name } }
    if sign == nil { takeSign() }
    // Accountants write 0 as `$-`.
    if body.isEmpty, unit != nil, sign == .minus || sign == .accounting { (body, sign) = ([48], nil) }
  }

  private mutating func takeSign() {
    _ = take("", "")
    if take("-", "") {
      sign = .minus
    } else if take("+", "") {
      sign = .plus
    } else if take("−", "") || take("–", "") {
      sign = .typographicMinus
    } else if take("(", ")") || take("", "-") {
      sign = .accounting
    }
  }

  /// Removes both ends if the cell has them, and the spaces within them.
  private mutating func take(_ prefix: String, _ suffix: String) -> Bool {
    guard prefix.isEmpty || prefix.utf8.first == body.first, suffix.isEmpty || suffix.utf8.last == body.last,
      body.starts(with: prefix.utf8), body.suffix(suffix.utf8.count).elementsEqual(suffix.utf8)
    else {
      return false
    }
    body = body.dropFirst(prefix.utf8.count).dropLast(suffix.utf8.count).drop { $0 == 0x20 }
    while body.last == 0x20 { body.removeLast() }
    return true
  }

  /// Whether its mark can be a decimal one or stand between thousands, as in `1.234`.
  var isAmbiguous: Bool {
    guard let one = reading(.point), let other = reading(.comma) else { return false }
    return one.text != other.text
  }

  func reading(_ spelling: ColumnSpelling.Number) -> Reading? {
    let (point, comma) = (UInt8(ascii: "."), UInt8(ascii: ","))
    let (decimal, other) = spelling == .point ? (point, comma) : (comma, point)
    var (rest, found) = (body, Reading())
    var whole = rest.takeDigits()
    if let mark = rest.first, mark == other || mark == 0x20 || mark == UInt8(ascii: "'") {
      guard 1...3 ~= whole.count, whole.first != 48 else { return nil }
      var sizes: [Int] = []
      let mayBeIndian = mark == comma && whole.count < 3
      while rest.first == mark {
        rest.removeFirst()
        let group = rest.takeDigits()
        sizes.append(group.count)
        whole += group
      }
      // India writes 12,34,567.
      guard sizes.last == 3, sizes.allSatisfy({ $0 == 3 }) || mayBeIndian && sizes.dropLast().allSatisfy({ $0 == 2 })
      else { return nil }
      found.groups = (mark, sizes.count)
    }
    if rest.first == decimal {
      rest.removeFirst()
      found.fraction = rest.takeDigits()
      if found.fraction.isEmpty { return nil }
    } else if whole.isEmpty {
      return nil
    }
    let exponent = rest
    if let letter = rest.popFirst() {
      if rest.first == UInt8(ascii: "+") || rest.first == UInt8(ascii: "-") {
        rest.removeFirst()
      } else if found.fraction.isEmpty, rest != [48] {
        found.isLikeCode = letter == UInt8(ascii: "E") || whole.count > 1
      }
      guard letter | 32 == UInt8(ascii: "e"), !rest.takeDigits().isEmpty, rest.isEmpty else { return nil }
      found.hasExponent = true
    }
    (found.wholeDigitCount, found.hasLeadingZero) = (whole.count, whole.count > 1 && whole.first == 48)
    found.text.reserveCapacity(body.count + 2)
    if sign != nil, sign != .plus { found.text.append(UInt8(ascii: "-")) }
    whole = whole.drop { $0 == 48 }
    if whole.isEmpty { found.text.append(48) } else { found.text += whole }
    if !found.fraction.isEmpty { found.text.append(point) }
    found.text += found.fraction
    found.text += exponent
    return found
  }
}

extension UInt8 {
  var isDigit: Bool { self >= 48 && self <= 57 }
}

extension ArraySlice<UInt8> {
  mutating func takeDigits() -> Self {
    let digits = prefix { $0.isDigit }
    self = self[digits.endIndex...]
    return digits
  }
}

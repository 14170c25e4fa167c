/// A decimal number without its sign: the digits d₁…dₖ, without zeros at either end, and the exponent n of 0.d₁…dₖ ·
/// 10ⁿ. Zero has no digits and the exponent 0.
struct DecimalNumber: Equatable {
  private var digits: ArraySlice<UInt8>
  private var exponent: Int

  /// Parses a number in the notation of JSON or Swift.
  init(_ text: String) {
    let bytes = Array(text.utf8)
    let end = bytes.firstIndex { $0 | 0x20 == UInt8(ascii: "e") } ?? bytes.count
    let point = bytes[..<end].firstIndex(of: UInt8(ascii: ".")) ?? end
    let all = bytes[..<end].filter { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
    let whole = all.count - max(0, end - point - 1)
    // An exponent too long for an integer is out of range for any double.
    let power = end == bytes.count ? 0 : Int(String(decoding: bytes[(end + 1)...], as: UTF8.self)) ?? Int(Int32.max)
    let zeros = all.prefix { $0 == UInt8(ascii: "0") }.count
    digits = all[zeros...]
    while digits.last == UInt8(ascii: "0") { digits.removeLast() }
    exponent = digits.isEmpty ? 0 : (whole - zeros).addingReportingOverflow(power).partialValue
  }

  /// Whether writing `value`, the double nearest to the number in `text`, gives the same number again.
  static func isKept(_ text: String, by value: Double) -> Bool {
    guard value.isFinite else { return false }
    // Any number of up to 15 digits survives the conversion to a double and back.
    if text.utf8.count <= 15, value.isNormal { return true }
    return DecimalNumber(text) == DecimalNumber(value.description)
  }

  /// A double in the notation of ECMAScript (ECMA-262, Number::toString): plain for exponents from −7 to 20, scientific
  /// outside.
  static func text(_ value: Double) -> String {
    // Swift prints the shortest digits that read back as the same number: "12.5", "1e-07", "1.5e+22".
    let shortest = value.description
    // Both notations agree on a fraction without an exponent, which most numbers are.
    if value != value.rounded(), !shortest.utf8.contains(UInt8(ascii: "e")) { return shortest }
    let number = DecimalNumber(shortest)
    let exponent = number.exponent
    let sign = value < 0 ? "-" : ""
    let digits = String(decoding: number.digits, as: UTF8.self)
    let count = digits.utf8.count
    if count <= exponent, exponent <= 21 {
      return sign + digits + String(repeating: "0", count: exponent - count)
    }
    if 0 < exponent, exponent <= 21 {
      return sign + digits.prefix(exponent) + "." + digits.dropFirst(exponent)
    }
    if -6 < exponent, exponent <= 0 {
      return sign + "0." + String(repeating: "0", count: -exponent) + digits
    }
    let power = exponent - 1
    let tail = (power < 0 ? "e-" : "e+") + String(power.magnitude)
    return "\(sign)\(digits.prefix(1))\(count > 1 ? "." : "")\(digits.dropFirst())\(tail)"
  }
}

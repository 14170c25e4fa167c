/// z-base-32: the alphabet in which keys are printed.
///
/// Each character stands for five bits, most significant first. Zeros pad the last group. The alphabet, for the values
/// 0 to 31, is `ybndrfg8ejkmcpqxot1uwisza345h769`.
///
/// Source: docs/reference/formats/hypercore.md §2.
public enum ZBase32 {
  /// The characters for the values 0 to 31.
  public static let alphabet = "ybndrfg8ejkmcpqxot1uwisza345h769"

  private static let digits = Array(alphabet.utf8)

  /// The value of each character; 255 for characters outside the alphabet.
  private static let values: [UInt8] = {
    var values = [UInt8](repeating: 255, count: 128)
    for (value, digit) in digits.enumerated() { values[Int(digit)] = UInt8(value) }
    return values
  }()

  /// Encodes `bytes` as ⌈8 · count / 5⌉ characters.
  public static func encode(_ bytes: some Collection<UInt8>) -> String {
    var text: [UInt8] = []
    text.reserveCapacity((bytes.count * 8 + 4) / 5)
    var bits: UInt32 = 0
    var count: UInt32 = 0
    for byte in bytes {
      bits = bits << 8 | UInt32(byte)
      count += 8
      while count >= 5 {
        count -= 5
        text.append(digits[Int(bits >> count & 31)])
      }
    }
    if count > 0 { text.append(digits[Int(bits << (5 - count) & 31)]) }
    return String(decoding: text, as: UTF8.self)
  }

  /// Decodes the ⌊5 · count / 8⌋ whole bytes of `text`. Ignores the bits left over, whatever their value, so several
  /// texts decode to the same bytes.
  ///
  /// - Throws: `invalidCharacter` at the first character outside the alphabet (capital letters are outside),
  ///   `invalidLength` for a number of characters that no encoding has.
  public static func decode(_ text: some StringProtocol) throws(KeyIdentifierError) -> [UInt8] {
    var bytes: [UInt8] = []
    var bits: UInt32 = 0
    var count: UInt32 = 0
    var position = 0
    for unit in text.utf16 {
      guard unit < 128, values[Int(unit)] < 32 else {
        throw .invalidCharacter(String(decoding: [unit], as: UTF16.self), position: position)
      }
      bits = bits << 5 | UInt32(values[Int(unit)])
      count += 5
      position += 1
      if count >= 8 {
        count -= 8
        bytes.append(UInt8(truncatingIfNeeded: bits >> count))
      }
    }
    guard [0, 2, 4, 5, 7].contains(position % 8) else { throw .invalidLength(position) }
    return bytes
  }
}

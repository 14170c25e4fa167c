/// Bytes as lowercase hexadecimal text, two digits per byte.
///
/// The loops have no branches and no tables, so that the compiler converts many bytes at once.
public enum Hex {
  /// The lowercase hex digits of `bytes`.
  public static func encode(_ bytes: some Sequence<UInt8>) -> String {
    let bytes = Array(bytes)
    return String(unsafeUninitializedCapacity: 2 * bytes.count) { digits in
      if let start = digits.baseAddress { encode(bytes, to: start) }
      return 2 * bytes.count
    }
  }

  /// The bytes that `text` spells, in either case. Nil when its length is odd or a character is not a hex digit.
  public static func decode(_ text: some StringProtocol) -> [UInt8]? {
    var text = String(text)
    return text.withUTF8 { decode(digits: UnsafeRawBufferPointer($0)) }
  }

  /// Writes two digits for each byte. The caller provides the room for them.
  package static func encode(_ bytes: [UInt8], to target: UnsafeMutableRawPointer) {
    bytes.withUnsafeBufferPointer { source in
      for i in 0..<source.count {
        let pair = UInt16(digit(source[i] >> 4)) | UInt16(digit(source[i] & 15)) << 8
        target.storeBytes(of: pair.littleEndian, toByteOffset: 2 &* i, as: UInt16.self)
      }
    }
  }

  /// Like ``decode(_:)``, for text that is not in a string.
  package static func decode(digits: UnsafeRawBufferPointer) -> [UInt8]? {
    guard digits.count % 2 == 0 else { return nil }
    guard let source = digits.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return [] }
    let count = digits.count / 2
    var allBits: UInt8 = 0
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { target, filled in
      var bits: UInt8 = 0
      for i in 0..<count {
        let (high, low) = (value(source[2 &* i]), value(source[2 &* i &+ 1]))
        bits |= high | low
        target[i] = high << 4 | low
      }
      (filled, allBits) = (count, bits)
    }
    return allBits < 16 ? bytes : nil
  }

  private static func digit(_ value: UInt8) -> UInt8 { value &+ (value < 10 ? 48 : 87) }

  /// The value of a digit; 255 for any other character.
  private static func value(_ character: UInt8) -> UInt8 {
    let (number, letter) = (character &- 48, (character | 32) &- 97)
    return min(number < 10 ? number : 255, letter < 6 ? letter &+ 10 : 255)
  }
}

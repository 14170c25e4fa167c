import ByteCoding
import HypercoreCrypto

/// Converts keys to z-base-32 and back, with a cache in each direction, since a stream repeats the same few keys.
final class KeyTexts {
  static let textLength = 52

  /// The 52 characters as seven 8-byte words; the last one overlaps the one before.
  private typealias Words = InlineArray<7, UInt64>

  private struct Entry {
    var words: Words
    var key: Fixed32
    var isUsed = false
  }

  private static let slotCount = 256
  private var byText: [Entry]
  private var byKey: [Entry]

  init() {
    let empty = Entry(words: Words(repeating: 0), key: Fixed32())
    byText = [Entry](repeating: empty, count: Self.slotCount)
    byKey = byText
  }

  /// The key whose ``textLength`` characters begin at `text`; nil when they are not a key.
  func key(_ text: UnsafeRawPointer) -> Fixed32? {
    let words = Self.words(text)
    let slot = Self.slot(words[0] ^ words[3])
    if byText[slot].isUsed, Self.areEqual(byText[slot].words, words) { return byText[slot].key }
    let string = String(decoding: UnsafeRawBufferPointer(start: text, count: Self.textLength), as: UTF8.self)
    guard let key = try? KeyIdentifier.decode(string) else { return nil }
    byText[slot] = Entry(words: words, key: key, isUsed: true)
    return key
  }

  func write(_ key: Fixed32, to target: UnsafeMutableRawPointer) {
    let slot = Self.slot(key.withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) })
    if !(byKey[slot].isUsed && byKey[slot].key == key) {
      let words = Array(KeyIdentifier.encode(key).utf8).withUnsafeBytes { bytes in
        Self.words(bytes.baseAddress.unsafelyUnwrapped)
      }
      byKey[slot] = Entry(words: words, key: key, isUsed: true)
    }
    for i in 0..<7 { target.storeBytes(of: byKey[slot].words[i], toByteOffset: Self.offset(i), as: UInt64.self) }
  }

  @inline(__always)
  private static func offset(_ word: Int) -> Int { min(8 * word, textLength - 8) }

  @inline(__always)
  private static func words(_ text: UnsafeRawPointer) -> Words {
    var words = Words(repeating: 0)
    for i in 0..<7 { words[i] = text.loadUnaligned(fromByteOffset: offset(i), as: UInt64.self) }
    return words
  }

  @inline(__always)
  private static func areEqual(_ a: Words, _ b: Words) -> Bool {
    var difference: UInt64 = 0
    for i in 0..<7 { difference |= a[i] ^ b[i] }
    return difference == 0
  }

  @inline(__always)
  private static func slot(_ hash: UInt64) -> Int { Int((hash &* 0x9e37_79b9_7f4a_7c15) >> 56) }
}

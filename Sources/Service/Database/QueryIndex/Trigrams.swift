import Database

/// A Bloom filter of the three-byte sequences in the texts of a chunk. A search skips each chunk that lacks a trigram
/// of its words.
struct Trigrams {
  private static let bitCount = 12

  /// Empty for an empty text.
  let bits: [UInt8]

  init(bits: [UInt8]) { self.bits = bits }

  init(of text: ArraySlice<UInt8>) {
    var bits = [UInt8](repeating: 0, count: text.isEmpty ? 0 : 1 << (Self.bitCount - 3))
    bits.withUnsafeMutableBufferPointer { bits in Self.forEach(in: text) { bits[$0 >> 3] |= 1 << UInt8($0 & 7) } }
    self.bits = bits
  }

  /// The bits that the words of a search need.
  static func needed(by search: TextSearch) -> [Int] {
    var needed: [Int] = []
    for word in search.words { forEach(in: word[...]) { needed.append($0) } }
    return needed
  }

  func has(_ needed: [Int]) -> Bool {
    bits.count == 1 << (Self.bitCount - 3) && needed.allSatisfy { bits[$0 >> 3] >> UInt8($0 & 7) & 1 == 1 }
  }

  @inline(__always)
  private static func forEach(in text: ArraySlice<UInt8>, _ body: (Int) -> Void) {
    text.withUnsafeBufferPointer { text in
      var (last, index): (UInt32, Int) = (0, 0)
      while index < text.count {
        last = (last << 8 | UInt32(text[index])) & 0xff_ffff
        if index >= 2 { body(Int((last &* 0x9e37_79b1) >> UInt32(32 - bitCount))) }
        index += 1
      }
    }
  }
}

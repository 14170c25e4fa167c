import ByteCoding

/// How far two ids are apart: their bits, combined with XOR, as a number.
struct Distance: Comparable, Sendable {
  private let words: InlineArray<4, UInt64>

  init(_ a: Fixed32, _ b: Fixed32) {
    words = a.withUnsafeBytes { a in
      b.withUnsafeBytes { b in
        InlineArray { i in
          UInt64(bigEndian: a.loadUnaligned(fromByteOffset: 8 * i, as: UInt64.self))
            ^ UInt64(bigEndian: b.loadUnaligned(fromByteOffset: 8 * i, as: UInt64.self))
        }
      }
    }
  }

  /// With how many equal bits the ids begin.
  var commonBits: Int {
    var count = 0
    for i in 0..<4 {
      count += words[i].leadingZeroBitCount
      if words[i] != 0 { break }
    }
    return count
  }

  static func == (a: Distance, b: Distance) -> Bool { !(a < b) && !(b < a) }

  static func < (a: Distance, b: Distance) -> Bool {
    for i in 0..<4 where a.words[i] != b.words[i] { return a.words[i] < b.words[i] }
    return false
  }
}

/// A set of block indexes. It takes room only for the parts of a log in which it has some, since an old log is mostly a gap.
struct BlockMarks {
  /// One bit for each block, in groups of 64.
  private var words: [UInt64: UInt64] = [:]

  func has(_ index: UInt64) -> Bool { words[index >> 6, default: 0] >> (index & 63) & 1 == 1 }

  mutating func add(_ index: UInt64) { words[index >> 6, default: 0] |= 1 << (index & 63) }

  mutating func formUnion(_ other: BlockMarks) { words.merge(other.words, uniquingKeysWith: |) }

  /// The indexes that another set lacks, ascending.
  func indexes(notIn other: BlockMarks) -> [UInt64] {
    var indexes: [UInt64] = []
    for (group, word) in words {
      var rest = word & ~other.words[group, default: 0]
      while rest != 0 {
        indexes.append(group << 6 + UInt64(rest.trailingZeroBitCount))
        rest &= rest - 1
      }
    }
    return indexes.sorted()
  }
}

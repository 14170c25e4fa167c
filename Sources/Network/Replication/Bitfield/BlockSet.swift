/// The blocks that one side has: all blocks below a mark, and some above it.
struct BlockSet: Sendable {
  /// The mark: all blocks below it are in the set.
  private(set) var contiguous: UInt64 = 0
  private(set) var bits: Bitfield

  init(pageLimit: Int = 8_192) { bits = Bitfield(pageLimit: pageLimit) }

  func contains(_ index: UInt64) -> Bool { index < contiguous || bits.contains(index) }

  /// The blocks 64·index to 64·index + 63.
  func word(_ index: UInt64) -> UInt64 {
    let first = index << 6
    if first + 64 <= contiguous { return .max }
    let below = contiguous > first ? ~(UInt64.max << (contiguous - first)) : 0
    return below | bits.word(index)
  }

  func contains(_ range: Range<UInt64>) -> Bool {
    if range.upperBound <= contiguous || range.isEmpty { return true }
    var word = max(range.lowerBound, contiguous) >> 6
    while word << 6 < range.upperBound {
      let mask = Bitfield.mask(of: range, word: word)
      guard self.word(word) & mask == mask else { return false }
      word += 1
    }
    return true
  }

  /// The first index from `start` on that is not in the set; at most `limit`.
  func firstMissing(from start: UInt64, limit: UInt64) -> UInt64 {
    var next = max(start, contiguous)
    while next < limit, case let count = UInt64((~(word(next >> 6) >> (next & 63))).trailingZeroBitCount), count > 0 {
      next += count
    }
    return min(next, limit)
  }

  func first(in range: Range<UInt64>) -> UInt64? {
    var word = range.lowerBound >> 6
    while word << 6 < range.upperBound {
      let page = word / Bitfield.wordsPerPage
      if !mayContain(page: page) {
        guard let next = nextPage(behind: page) else { return nil }
        word = next * Bitfield.wordsPerPage
        continue
      }
      let found = self.word(word) & Bitfield.mask(of: range, word: word)
      if found != 0 { return word << 6 + UInt64(found.trailingZeroBitCount) }
      word += 1
    }
    return nil
  }

  func mayContain(page: UInt64) -> Bool { page * Bitfield.pageSize < contiguous || bits.hasPage(page) }

  /// The first page after `page` that may contain blocks. Skips gaps instead of checking every page, because a peer
  /// may claim a log of 2^50 blocks.
  func nextPage(behind page: UInt64) -> UInt64? {
    if mayContain(page: page + 1) { return page + 1 }
    return bits.pages.keys.lazy.filter { $0 > page }.min()
  }

  mutating func raise(to length: UInt64) {
    guard length > contiguous else { return }
    contiguous = length
    advance()
  }

  /// Puts the mark at exactly this index. Blocks between a lower mark and the old one stay in the set only if they have bits.
  mutating func setMark(_ mark: UInt64) {
    if mark / Bitfield.pageSize > contiguous / Bitfield.pageSize { bits.removePages(below: mark) }
    contiguous = mark
  }

  mutating func removeAll() {
    contiguous = 0
    bits.removeAll()
  }

  mutating func insert(_ range: Range<UInt64>) {
    if range.lowerBound <= contiguous { return raise(to: range.upperBound) }
    bits.insert(range)
  }

  /// Removes a range. If it starts below the mark, the blocks between the range and the mark are dropped as well.
  mutating func remove(_ range: Range<UInt64>) {
    guard !range.isEmpty else { return }
    contiguous = min(contiguous, range.lowerBound)
    bits.remove(range)
  }

  /// Replaces 32 blocks from `start`, which must be a multiple of 32.
  mutating func replace(from start: UInt64, with half: UInt32) {
    contiguous = min(contiguous, start)
    let shift = start & 63
    bits.setWord(start >> 6, UInt64(half) << shift, mask: UInt64(UInt32.max) << shift)
  }

  mutating func setPage(_ page: UInt64, _ words: [UInt64]) { bits.setPage(page, words) }

  mutating func setWord(_ index: UInt64, _ word: UInt64, mask: UInt64) { bits.setWord(index, word, mask: mask) }

  mutating func removePages() { bits.removeAll() }

  /// Moves the mark past the blocks that follow it without a gap.
  mutating func advance() {
    while true {
      let word = bits.word(contiguous >> 6) >> (contiguous & 63)
      let run = UInt64((~word).trailingZeroBitCount)
      guard run > 0 else { break }
      contiguous += min(run, 64 - contiguous & 63)
    }
    bits.removePages(below: contiguous)
  }
}

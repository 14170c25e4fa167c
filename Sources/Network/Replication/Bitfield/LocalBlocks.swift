import Hypercore

/// The stored blocks of the local log: a mark, and pages above it that are read from the store on demand.
///
/// A log with a gap keeps its mark at that gap for good, so its pages can be many. No operation that runs at each commit
/// may therefore read or visit all of them. When another process commits, the pages only become *doubtful*, and are
/// compared with the store one by one.
final class LocalBlocks {
  /// The blocks that a comparison with the store has found to be new, and to be gone.
  struct Differences {
    var gained: [Range<UInt64>] = []
    var lost: [Range<UInt64>] = []

    var isEmpty: Bool { gained.isEmpty && lost.isEmpty }

    static func += (all: inout Self, more: Self) {
      all.gained += more.gained
      all.lost += more.lost
    }
  }

  /// Maximum number of cached pages. Beyond it, all pages are dropped and read again.
  private static let pageLimit = 4_096

  private let log: Hypercore
  private var known = BlockSet(pageLimit: pageLimit)
  private var loaded: Set<UInt64> = []
  /// The loaded pages that another process may have changed.
  private(set) var doubtful: Set<UInt64> = []
  /// Blocks without a gap that ``firstMissing(from:)`` has passed, so that it need not pass them again.
  private var run: Range<UInt64> = 0..<0
  private(set) var length: UInt64 = 0

  init(_ log: Hypercore) { self.log = log }

  /// All blocks below this index are stored.
  var contiguous: UInt64 { known.contiguous }

  var isComplete: Bool { known.contiguous >= length }

  // MARK: Changes

  /// Takes over the log's current length and mark. The blocks after the old length count as missing until they are
  /// inserted or compared.
  func adopt(length: UInt64, contiguous: UInt64) {
    if length < self.length {
      known.removeAll()
      forgetPages()
    }
    self.length = length
    if contiguous < known.contiguous { lowerMark(to: contiguous) }
    let before = known.contiguous / Bitfield.pageSize
    // The bits after the mark may be out of date, so they must not move it further.
    known.setMark(contiguous)
    if known.contiguous / Bitfield.pageSize > before { forgetPagesBelowMark() }
  }

  func insert(_ index: UInt64) {
    guard index >= known.contiguous else { return }
    if loaded.contains(index / Bitfield.pageSize) || index == known.contiguous { known.insert(index..<index + 1) }
  }

  /// Removes blocks that were cleared.
  func remove(_ range: Range<UInt64>) {
    if range.lowerBound < known.contiguous { lowerMark(to: range.lowerBound) }
    known.remove(range)
    run = 0..<0
  }

  /// Drops the cached pages above the mark, so that they are read again.
  func forgetPages() {
    loaded.removeAll()
    doubtful.removeAll()
    known.removePages()
    run = 0..<0
  }

  /// Notes that another process may have stored or cleared any block.
  func doubtPages() { doubtful = loaded }

  /// The blocks between the new mark and the old one are read from the store again, except in the page of the old mark.
  /// That page stays loaded, so it must get their bits.
  private func lowerMark(to mark: UInt64) {
    forgetPagesBelowMark()
    let page = known.contiguous / Bitfield.pageSize
    let words = loaded.contains(page) ? Bitfield.words(of: page).map(known.word) : nil
    known.setMark(mark)
    if let words { known.setPage(page, words) }
    run = 0..<0
  }

  private func forgetPagesBelowMark() {
    let first = known.contiguous / Bitfield.pageSize
    loaded = loaded.filter { $0 >= first }
    doubtful.formIntersection(loaded)
  }

  // MARK: Comparing with the store

  /// Reads the blocks of a range again. In pages that were not loaded, all stored blocks of the range count as gained.
  func compare(_ range: Range<UInt64>) throws -> Differences {
    let range = range.clamped(to: min(known.contiguous, length)..<length)
    guard !range.isEmpty else { return Differences() }
    let pages = Bitfield.pages(of: range)
    let cached = pages.count < loaded.count ? pages.filter(loaded.contains) : loaded.filter(pages.contains).sorted()
    var found = Differences()
    var position = range.lowerBound
    for page in cached {
      let part = range.clamped(to: Bitfield.numbers(of: page))
      found += try loadStored(in: position..<part.lowerBound)
      found += try compare(part, in: page)
      position = part.upperBound
    }
    found += try loadStored(in: position..<range.upperBound)
    return found
  }

  /// Reads a whole page again, which is then no longer doubtful.
  func compare(page: UInt64) throws -> Differences {
    doubtful.remove(page)
    return loaded.contains(page) ? try compare(Bitfield.numbers(of: page)) : Differences()
  }

  /// Reads all loaded pages again.
  func comparePages() throws -> Differences {
    try loaded.sorted().reduce(into: Differences()) { $0 += try compare(page: $1) }
  }

  private func compare(_ range: Range<UInt64>, in page: UInt64) throws -> Differences {
    var stored = Bitfield()
    for index in try log.storedBlockIndexes(in: range, limit: .max) { stored.insert(index) }
    var found = Differences()
    for index in range.lowerBound >> 6...(range.upperBound - 1) >> 6 {
      let mask = Bitfield.mask(of: range, word: index)
      let before = known.word(index) & mask
      let after = stored.word(index) & mask
      guard before != after else { continue }
      Bitfield.append(after & ~before, word: index, to: &found.gained)
      Bitfield.append(before & ~after, word: index, to: &found.lost)
      known.setWord(index, after, mask: mask)
    }
    if !found.lost.isEmpty { run = 0..<0 }
    return found
  }

  /// Loads the pages of a range that have blocks in it. Skips the others, since a peer may claim a log of 2^50 blocks.
  private func loadStored(in range: Range<UInt64>) throws -> Differences {
    var found = Differences()
    var rest = range
    while !rest.isEmpty, let first = try log.storedBlockIndexes(in: rest, limit: 1).first {
      let part = rest.clamped(to: Bitfield.numbers(of: first / Bitfield.pageSize))
      for index in part.lowerBound >> 6...(part.upperBound - 1) >> 6 {
        Bitfield.append(try word(index) & Bitfield.mask(of: part, word: index), word: index, to: &found.gained)
      }
      rest = part.upperBound..<range.upperBound
    }
    return found
  }

  // MARK: Reading

  /// Whether a block is stored. For a block in a doubtful page, this asks the store.
  func contains(_ index: UInt64) throws -> Bool {
    guard index < length else { return index < known.contiguous }
    if index >= known.contiguous, doubtful.contains(index / Bitfield.pageSize) { return try log.has(index) }
    return try wasStored(index)
  }

  /// Whether a block was stored when its page was last read.
  func wasStored(_ index: UInt64) throws -> Bool { try word(index >> 6) >> (index & 63) & 1 != 0 }

  /// The blocks 64·index to 64·index + 63, as they were when their page was last read.
  func word(_ index: UInt64) throws -> UInt64 {
    let first = index << 6
    if first >= length || min(first + 64, length) <= known.contiguous { return known.word(index) }
    try load(page: index / Bitfield.wordsPerPage)
    return known.word(index)
  }

  func first(in range: Range<UInt64>) throws -> UInt64? {
    var word = range.lowerBound >> 6
    while word << 6 < range.upperBound {
      let found = try self.word(word) & Bitfield.mask(of: range, word: word)
      if found != 0 { return word << 6 + UInt64(found.trailingZeroBitCount) }
      word += 1
    }
    return nil
  }

  /// The first index from `start` on without a stored block.
  func firstMissing(from start: UInt64) throws -> UInt64 {
    let start = max(start, known.contiguous)
    var next = start
    while next < length {
      if run.contains(next) { next = run.upperBound }
      let storedCount = UInt64((~(try word(next >> 6) >> (next & 63))).trailingZeroBitCount)
      guard storedCount > 0 else { break }
      next += storedCount
    }
    guard next > start, next >= run.upperBound else { return next }
    let continuesRun = !run.isEmpty && start <= run.upperBound
    run = (continuesRun ? min(start, run.lowerBound) : start)..<next
    return next
  }

  private func load(page: UInt64) throws {
    guard !loaded.contains(page) else { return }
    if loaded.count >= Self.pageLimit { forgetPages() }
    let first = page * Bitfield.wordsPerPage
    let words = try log.storedBlockWords(from: page * Bitfield.pageSize, wordCount: Int(Bitfield.wordsPerPage))
    // The store may be ahead of `length`. Peers would never hear of blocks that are cached before their head.
    known.setPage(page, words.indices.map { words[$0] & Bitfield.mask(of: 0..<length, word: first + UInt64($0)) })
    loaded.insert(page)
  }
}

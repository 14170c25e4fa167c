import Hypercore
import Protomux

/// Announces changes of the log to peers (docs/reference/formats/wire.md §6.2, §6.4).
extension CoreReplicator {
  /// A range of blocks that was stored or dropped.
  struct Change: Hashable {
    var range: Range<UInt64>
    var isDrop = false
  }

  /// Updates the known state of the log, and announces the changes to peers. Call it inside a transaction.
  ///
  /// - Parameter stored: blocks that this replicator has stored since the last call, in ascending order; nil if the
  ///   changes were made elsewhere.
  func absorb(_ new: LogCondition, stored: [Range<UInt64>]? = nil) throws {
    guard new.version != state.version else { return }
    let old = state
    guard old.version != nil else {
      state = new
      return local.adopt(length: new.length, contiguous: new.contiguousLength)
    }
    if let before = old.version, new.version?.differsByOthersOnly(from: before) == true, new.hasSameHead(as: old) {
      // Another process has committed something, possibly single blocks of this log.
      state = new
      sawForeignChange = true
      try noteForeignCommit()
      return local.forgetPages()
    }
    try announceChanges(to: new, stored: stored)
  }

  /// Reacts to a block that was announced but cannot be read. Blocks in files outside the store vanish without a commit.
  func missed(_ index: UInt64) throws {
    guard try local.contains(index), try log.contentVersion() == state.version else { return }
    onUnreadableBlock?()
    guard try !log.has(index) else { return }
    var new = state
    new.contiguousLength = log.contiguousLength
    try announceChanges(to: new, stored: nil)
  }

  private func announceChanges(to new: LogCondition, stored: [Range<UInt64>]?) throws {
    let old = state
    var drops: [Change] = []
    let isCut = new.fork != old.fork || new.length < old.length
    let cut = isCut ? try self.cut(from: old, to: new) : old.length
    if cut < old.length { drops.append(Change(range: cut..<old.length, isDrop: true)) }
    let before = min(local.contiguous, cut)
    let pages = stored == nil && !isCut && !local.isComplete ? local.loadedPages : []
    var words = try pages.isEmpty ? [:] : remember(pages)
    if stored == nil {
      if !isCut { words.merge(foreign.words) { _, old in old } }
      foreign = ForeignCommits()
    }
    for range in outside.clears where range.lowerBound < cut {
      drops.append(Change(range: range.clamped(to: 0..<cut), isDrop: true))
      local.remove(range)
    }
    let clears = outside.clears
    outside.clears = []
    outside.cut = nil
    state = new
    local.adopt(length: new.length, contiguous: new.contiguousLength)
    if stored == nil { local.forgetPages() }
    var gains: [Change] = []
    if let stored {
      for range in stored where range.upperBound > local.contiguous || !foreign.words.isEmpty {
        for index in range {
          local.insert(index)
          foreign.insert(index)
        }
      }
      gains = stored.map { Change(range: $0) }
    } else {
      if new.contiguousLength < before && clears.isEmpty {
        drops += try missing(in: new.contiguousLength..<before).map { Change(range: $0, isDrop: true) }
      }
      if new.contiguousLength > before { gains.append(Change(range: before..<new.contiguousLength)) }
      gains += try gained(in: words, from: max(new.contiguousLength, cut))
      drops += try lost(words, except: clears)
    }
    if isCut { restart(at: cut) }
    if stored == nil { sawForeignChange = true }
    announce(gains, drops, hasNewHead: isCut || new.length != old.length || new.hasManifest != old.hasManifest)
  }

  /// Number of blocks at the start of the log that are the same in both states.
  private func cut(from old: LogCondition, to new: LogCondition) throws -> UInt64 {
    if let cut = outside.cut { return min(cut, new.length, old.length) }
    var common: UInt64 = 0
    for root in old.tree.roots {
      guard FlatTree.rightSpan(root.index) < 2 * new.length, try log.node(at: root.index) == root else { break }
      common = FlatTree.nextLeaf(root.index) / 2
    }
    return common
  }

  /// The cached words of these pages.
  func remember(_ pages: Set<UInt64>) throws -> [UInt64: [UInt64]] {
    var words: [UInt64: [UInt64]] = [:]
    for page in pages {
      words[page] = try (page * Bitfield.wordsPerPage..<(page + 1) * Bitfield.wordsPerPage).map { try local.word($0) }
    }
    return words
  }

  /// Blocks that were stored since `words` was read, and stored blocks from `start` on in other pages.
  func gained(in words: [UInt64: [UInt64]], from start: UInt64 = .max) throws -> [Change] {
    var indexes = try differences(words) { known, found in found & ~known }.filter { $0 >= local.contiguous }
    var word = start >> 6
    while word << 6 < local.length {
      if words[word / Bitfield.wordsPerPage] == nil {
        Self.append(try local.word(word) & Bitfield.mask(of: start..<local.length, word: word), of: word, to: &indexes)
      }
      word += 1
    }
    return Self.ranges(of: indexes).map { Change(range: $0) }
  }

  /// Blocks that were cleared since `words` was read, except those already announced.
  func lost(_ words: [UInt64: [UInt64]], except clears: [Range<UInt64>]) throws -> [Change] {
    let indexes = try differences(words) { known, found in known & ~found }
    return Self.ranges(of: indexes.filter { index in !clears.contains { $0.contains(index) } })
      .map { Change(range: $0, isDrop: true) }
  }

  private func differences(
    _ words: [UInt64: [UInt64]], _ difference: (_ known: UInt64, _ found: UInt64) -> UInt64
  ) throws -> [UInt64] {
    var indexes: [UInt64] = []
    for (page, known) in words.sorted(by: { $0.key < $1.key }) {
      for (offset, word) in known.enumerated() {
        let index = page * Bitfield.wordsPerPage + UInt64(offset)
        Self.append(difference(word, try local.word(index)), of: index, to: &indexes)
      }
    }
    return indexes
  }

  private func missing(in range: Range<UInt64>) throws -> [Range<UInt64>] {
    var indexes: [UInt64] = []
    for word in range.lowerBound >> 6...(range.upperBound - 1) >> 6 {
      Self.append(~(try local.word(word)) & Bitfield.mask(of: range, word: word), of: word, to: &indexes)
    }
    return Self.ranges(of: indexes)
  }

  private static func append(_ word: UInt64, of index: UInt64, to indexes: inout [UInt64]) {
    var word = word
    while word != 0 {
      indexes.append(index << 6 + UInt64(word.trailingZeroBitCount))
      word &= word - 1
    }
  }

  static func ranges(of indexes: [UInt64]) -> [Range<UInt64>] { joined(indexes.map { $0..<$0 + 1 }) }

  /// Sorts ranges, and makes one of those that touch.
  static func joined(_ parts: [Range<UInt64>]) -> [Range<UInt64>] {
    var ranges: [Range<UInt64>] = []
    for part in parts.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      if let last = ranges.last, last.upperBound >= part.lowerBound {
        ranges[ranges.count - 1] = last.lowerBound..<max(last.upperBound, part.upperBound)
      } else {
        ranges.append(part)
      }
    }
    return ranges
  }

  // MARK: Sending

  func announce(_ gains: [Change], _ drops: [Change], hasNewHead: Bool) {
    for peer in peers where peer.isActive { peer.announce(gains, drops, hasNewHead: hasNewHead) }
  }

  /// Whether to tell peers that this side is downloading.
  var announcesDownloading: Bool { isDownloading || !asks.isEmpty }

  func downloadingChanged() {
    for peer in peers where peer.isActive {
      peer.sendSync()
      if !announcesDownloading && peer.hasSynced && !peer.remote.downloading {
        peer.close()
      } else {
        peer.carrier.setNeedsFlush()
      }
    }
  }
}

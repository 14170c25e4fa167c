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
      return noteForeignCommit()
    }
    try announceChanges(to: new, stored: stored)
  }

  /// Reacts to a block that was announced but cannot be read. Blocks in files outside the store vanish without a commit.
  func missed(_ index: UInt64) throws {
    guard try log.contentVersion() == state.version else { return }
    try settleDoubts(in: index..<index + 1)
    guard try local.wasStored(index) else { return }
    onUnreadableBlock?()
    guard try !log.has(index) else { return }
    var new = state
    new.contiguousLength = log.contiguousLength
    try announceChanges(to: new, stored: nil)
    announce(try local.comparePages())
  }

  /// Reads only the blocks that may have changed, so that a commit costs a log with gaps no more than a complete log.
  private func announceChanges(to new: LogCondition, stored: [Range<UInt64>]?) throws {
    let old = state
    var drops: [Change] = []
    let isCut = new.fork != old.fork || new.length < old.length
    let cut = isCut ? try self.cut(from: old, to: new) : old.length
    if cut < old.length { drops.append(Change(range: cut..<old.length, isDrop: true)) }
    let before = min(local.contiguous, cut)
    for range in outside.clears where range.lowerBound < cut {
      drops.append(Change(range: range.clamped(to: 0..<cut), isDrop: true))
      local.remove(range)
    }
    let hasClears = !outside.clears.isEmpty
    let fill = outside.fill.take()
    outside.clears = []
    outside.cut = nil
    state = new
    if isCut { local.forgetPages() }
    local.adopt(length: new.length, contiguous: new.contiguousLength)
    var gains: [Change] = []
    if let stored {
      for range in stored where range.upperBound > local.contiguous {
        for index in range { local.insert(index) }
      }
      gains = stored.map { Change(range: $0) }
    } else {
      var found = LocalBlocks.Differences()
      if new.contiguousLength > before { found.gained = [before..<new.contiguousLength] }
      let isForeign = old.version.map { new.version?.includesOthers(since: $0) == true } ?? false
      if isForeign { noteForeignCommit() }
      found += try findStored(from: cut, filled: fill, isForeign: isForeign)
      // This loads pages, and so must come after the search for new blocks, which would take theirs for known.
      if new.contiguousLength < before && !hasClears {
        found += try local.compare(page: before / Bitfield.pageSize)
        found.lost += try missing(in: new.contiguousLength..<before)
      }
      gains = Self.joined(found.gained).map { Change(range: $0) }
      drops += Self.joined(found.lost).map { Change(range: $0, isDrop: true) }
      sawForeignChange = true
    }
    if isCut { restart(at: cut) }
    announce(gains, drops, hasNewHead: isCut || new.length != old.length || new.hasManifest != old.hasManifest)
  }

  /// Finds the blocks above the mark that were stored elsewhere: after the old length, and in the range that this process
  /// has filled.
  private func findStored(
    from length: UInt64, filled: Range<UInt64>?, isForeign: Bool
  ) throws -> LocalBlocks.Differences {
    guard mayLackNews else {
      // No peer waits for news, so the pages can be read when they are needed.
      local.forgetPages()
      return LocalBlocks.Differences()
    }
    var found = try local.compare(length..<state.length)
    if let filled { found += try local.compare(filled) }
    if isForeign { found += try compareNewestBlocks() }
    return found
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

  private func missing(in range: Range<UInt64>) throws -> [Range<UInt64>] {
    var ranges: [Range<UInt64>] = []
    for word in range.lowerBound >> 6...(range.upperBound - 1) >> 6 {
      Bitfield.append(~(try local.word(word)) & Bitfield.mask(of: range, word: word), word: word, to: &ranges)
    }
    return ranges
  }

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

  func announce(_ found: LocalBlocks.Differences) {
    guard !found.isEmpty else { return }
    announce(
      Self.joined(found.gained).map { Change(range: $0) },
      Self.joined(found.lost).map { Change(range: $0, isDrop: true) }, hasNewHead: false)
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

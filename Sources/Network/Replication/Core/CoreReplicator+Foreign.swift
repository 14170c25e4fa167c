import Protomux

/// Finds single blocks that another process has stored or cleared.
///
/// Such changes do not affect the log's head. So after any commit of another process, to whatever log, this side
/// keeps the previously known blocks and compares them with the store a little later, once for many commits.
extension CoreReplicator {
  /// The blocks that were known before the first such commit, and when to compare them.
  struct ForeignCommits {
    var words: [UInt64: [UInt64]] = [:]
    var time: UInt64?

    /// Adds a block that this side has stored and announced itself.
    mutating func insert(_ index: UInt64) {
      words[index / Bitfield.pageSize]?[Int(index >> 6 % Bitfield.wordsPerPage)] |= 1 << (index & 63)
    }
  }

  private static let foreignMilliseconds: UInt64 = 100

  /// Whether another process's commit may have changed single blocks without peers being told.
  var mayLackNews: Bool { !local.isComplete && peers.contains(where: \.isActive) }

  /// Schedules a comparison after a commit of another process, because cached pages may be out of date.
  func noteForeignCommit() throws {
    guard mayLackNews else { return }
    foreign.words.merge(try remember(local.loadedPages)) { old, _ in old }
    guard foreign.time == nil, !foreign.words.isEmpty else { return }
    foreign.time = now + Self.foreignMilliseconds
    // Makes the owner of the carrier check the deadline again.
    peers.first(where: \.isActive)?.carrier.setNeedsFlush()
  }

  /// Announces blocks that other processes have stored or cleared. Call it inside a read transaction.
  func announceForeign() throws {
    guard let time = foreign.time, time <= now else { return }
    let words = foreign.words
    foreign = ForeignCommits()
    let (gains, drops) = (try gained(in: words), try lost(words, except: []))
    if !gains.isEmpty || !drops.isEmpty { announce(gains, drops, hasNewHead: false) }
  }
}

import Protomux

/// Finds single blocks that another process has stored or cleared.
///
/// Such changes do not affect the log's head. So after any commit of another process, to whatever log, this side
/// compares the known blocks with the store a little later, once for many commits. It looks at the newest blocks at
/// once, and at one older page at a time, so that the work does not grow with the log.
extension CoreReplicator {
  /// The progress of those comparisons.
  struct ForeignCommits {
    /// When to compare next; nil if nothing is in doubt.
    var time: UInt64?
    /// Whether a commit has come since the newest blocks were compared.
    var hasNews = false
    /// The page that was compared last, and when the next one may follow.
    var page: UInt64?
    var pageTime: UInt64 = 0
  }

  /// The comparisons of all logs happen together, at multiples of this time.
  private static let foreignMilliseconds: UInt64 = 100
  /// A page that has not changed delays the next page by one millisecond for so many blocks.
  private static let blocksPerMillisecond: UInt64 = 8

  /// Whether another process's commit may have changed single blocks without peers being told.
  var mayLackNews: Bool { !local.isComplete && peers.contains(where: \.isActive) }

  /// Schedules a comparison after a commit of another process, because cached pages may be out of date.
  func noteForeignCommit() {
    guard mayLackNews else { return local.forgetPages() }
    local.doubtPages()
    guard !local.doubtful.isEmpty, !exchange(&foreign.hasNews, with: true) else { return }
    foreign.time = min(foreign.time ?? .max, sharedTime(notBefore: now + 1, every: Self.foreignMilliseconds))
    // Makes the owner of the carrier check the deadline again.
    peers.first(where: \.isActive)?.carrier.setNeedsFlush()
  }

  /// Announces blocks that other processes have stored or cleared. Call it inside a read transaction.
  func announceForeign() throws {
    guard let time = foreign.time, time <= now else { return }
    var found = LocalBlocks.Differences()
    if foreign.pageTime <= now, let page = nextDoubtfulPage {
      found = try local.compare(page: page)
      let blockCount = UInt64(Bitfield.numbers(of: page).clamped(to: 0..<state.length).count)
      foreign.page = page
      let restEnd = sharedTime(notBefore: now + blockCount / Self.blocksPerMillisecond, every: Self.foreignMilliseconds)
      // Changes come in series, as during a compaction.
      foreign.pageTime = found.isEmpty ? restEnd : now
    }
    if exchange(&foreign.hasNews, with: false) { found += try compareNewestBlocks() }
    foreign.time = local.doubtful.isEmpty ? nil : max(foreign.pageTime, now + 1)
    announce(found)
  }

  /// Compares the doubtful pages of a range at once, because a peer is about to be told of them.
  func settleDoubts(in range: Range<UInt64>) throws {
    var found = LocalBlocks.Differences()
    for page in local.doubtful.filter(Bitfield.pages(of: range).contains).sorted() {
      found += try local.compare(page: page)
    }
    announce(found)
  }

  /// Looks for the missing ones among the blocks that peers are likely to wait for.
  func compareNewestBlocks() throws -> LocalBlocks.Differences {
    let start = max(state.keptStart, state.length - min(state.length, CorePeer.newestBlocks))
    return try local.compare(min(local.firstMissing(from: start), state.length)..<state.length)
  }

  /// The pages take turns, since a busy process makes all of them doubtful again and again.
  private var nextDoubtfulPage: UInt64? {
    foreign.page.flatMap { last in local.doubtful.lazy.filter { $0 > last }.min() } ?? local.doubtful.min()
  }
}

import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Replication

/// Fetches the log entries that a member has skipped by a fast-forward, so that its store can explain every write. The base
/// itself fetches the views, and they come first.
///
/// A *round* goes through the logs of all current and former members, one small portion at a time, and requests only what
/// a peer has announced. If entries are still missing then, the next round follows after twice the last delay. Between
/// rounds, nothing is requested or kept open. All progress is in the logs, so a restart loses none.
final class HistoryFetch {
  /// The log that the round has reached.
  private struct Source {
    let core: CoreReplicator
    /// When the log was opened, or the portion was requested.
    var time: UInt64
    var knowsHolders = false
    var portion: Range<UInt64>?
  }

  /// The most blocks to look for in one step.
  private static let searchCount = 8_192
  private static let portionCount: UInt64 = 512
  private static let portionByteCount: UInt64 = 256 << 10
  /// The time between two steps, and the same while the cluster takes writes.
  private static let pauseMilliseconds: (idle: UInt64, busy: UInt64) = (20, 250)
  /// How long peers may take to say what they have, and to send a portion.
  private static let patienceMilliseconds: (holders: UInt64, portion: UInt64) = (5_000, 60_000)
  private static let delayMilliseconds: (first: UInt64, reported: UInt64, last: UInt64) = (250, 16_000, 300_000)

  var onNotice: (_ text: String, _ event: String) -> Void = { _, _ in }
  /// Whether the node replicates a log anyway.
  var isWanted: (Fixed32) -> Bool = { _ in false }
  /// Set when there may be new gaps, or new peers to fill them.
  var hasNews = false
  private(set) var nextDeadline: UInt64?

  private let node: RegistryNode
  private let replicator: StoreReplicator
  /// What the round has yet to go through, from the last element on.
  private var gaps: [(key: Fixed32, blocks: Range<UInt64>)] = []
  /// For each log, a range with all that the round could not get. Without news, the next round looks only there.
  private var missed: [Fixed32: Range<UInt64>] = [:]
  private var source: Source?
  private var delay = HistoryFetch.delayMilliseconds.first
  /// The sum of the lengths of all logs at the last step.
  private var totalLength: UInt64 = 0
  private var hasFetched = false
  private var hasReportedLack = false
  private var startsOver = false

  init(_ node: RegistryNode, _ replicator: StoreReplicator) { (self.node, self.replicator) = (node, replicator) }

  /// Schedules a new round if there is news.
  func look(at now: UInt64) {
    guard exchange(&hasNews, with: false), !replicator.streams.isEmpty else { return }
    (startsOver, delay) = (true, Self.delayMilliseconds.first)
    nextDeadline = min(nextDeadline ?? .max, now + delay)
  }

  func expire(at now: UInt64) {
    guard nextDeadline ?? .max <= now else { return }
    defer { replicator.flush() }
    let total = replicator.coreReplicators.reduce(UInt64(0)) { $0 &+ $1.log.length }
    let isIdle = exchange(&totalLength, with: total) == total
    pause(isIdle ? Self.pauseMilliseconds.idle : Self.pauseMilliseconds.busy, at: now)
    // Errors only postpone the work: the node reports a failing store where it matters.
    if gaps.isEmpty || startsOver && source?.portion == nil, (try? beginRound()) != true { return rest(at: now) }
    let hasRoom = node.directory.map(Room.isAmple) != false
    if let gap = gaps.last {
      let end = hasRoom ? try? step(gap.key, gap.blocks, at: now) : nil
      pass(to: end ?? gap.blocks.upperBound)
    }
    // A peer that is slow or cut off may not answer for many seconds, so the pauses grow with the wait.
    if let source, isIdle, !source.knowsHolders || source.portion != nil {
      let waited = now - min(now, source.time)
      pause(min(max(Self.pauseMilliseconds.idle, waited / 8), Self.pauseMilliseconds.busy), at: now)
    }
    if gaps.isEmpty { endRound(hasRoom: hasRoom, at: now) }
  }

  private func pause(_ milliseconds: UInt64, at now: UInt64) {
    nextDeadline = Beat(milliseconds: Self.pauseMilliseconds.idle).last(upTo: now + milliseconds)
  }

  // MARK: Rounds

  /// - Returns: false if it is too early to tell what is missing.
  private func beginRound() throws -> Bool {
    let base = node.base
    gaps = []
    defer { if source?.core.log.key != gaps.last?.key { closeSource() } }
    let history = try base.reading {
      try node.localKey.flatMap(base.member)?.isRemoved == false ? base.keptHistory() : []
    }
    guard let history else { return false }
    gaps = try history.compactMap { key, kept in
      guard let blocks = startsOver ? kept : missed[key]?.clamped(to: kept), !blocks.isEmpty else { return nil }
      let start = try max(blocks.lowerBound, withLog(key) { $0.wholeLength } ?? 0)
      return start < blocks.upperBound ? (key, start..<blocks.upperBound) : nil
    }
    (missed, startsOver) = ([:], false)
    return true
  }

  private func endRound(hasRoom: Bool, at now: UInt64) {
    guard !startsOver else { return }
    if missed.isEmpty {
      if hasFetched { onNotice("This node has downloaded the older writes that it had skipped", "history") }
      (nextDeadline, hasFetched, hasReportedLack) = (nil, false, false)
      return
    }
    if delay >= Self.delayMilliseconds.reported || !hasRoom, !exchange(&hasReportedLack, with: true) {
      let condition = hasRoom ? "a peer has them" : "the disk has more free space"
      onNotice(
        "This node lacks some older writes, and will download them when \(condition). No record is affected", "history")
    }
    rest(at: now)
  }

  private func rest(at now: UInt64) {
    delay = min(2 * delay, Self.delayMilliseconds.last)
    nextDeadline = replicator.streams.isEmpty ? nil : now + delay
  }

  // MARK: One log

  /// Requests the next portion once the last one is over.
  ///
  /// - Returns: the index before which this round can get no more.
  private func step(_ key: Fixed32, _ blocks: Range<UInt64>, at now: UInt64) throws -> UInt64 {
    if let source, let portion = source.portion {
      if try source.core.firstOffered(in: portion) != nil {
        return now < source.time + Self.patienceMilliseconds.portion ? blocks.lowerBound : blocks.upperBound
      }
      if try source.core.log.has(portion.lowerBound) { (hasFetched, delay) = (true, Self.delayMilliseconds.first) }
      source.core.setBackfill(0..<0)
      self.source?.portion = nil
      return portion.upperBound
    }
    let part = blocks.prefix(Self.searchCount)
    if isWhole(key, part) { return part.upperBound }
    guard var source = try openSource(key, at: now) else { return blocks.lowerBound }
    defer { self.source = source }
    let (core, isLate) = (source.core, now >= source.time + Self.patienceMilliseconds.holders)
    replicator.touch(core.log.discoveryKey)
    source.knowsHolders = core.learnHolders(of: blocks) || source.knowsHolders || isLate
    guard source.knowsHolders else { return blocks.lowerBound }
    guard let first = try core.firstOffered(in: part) else { return part.upperBound }
    let fitting = Self.portionByteCount / max(1, core.log.byteLength / max(1, core.log.length))
    var end = first + max(1, min(fitting, Self.portionCount))
    // Sections begin and end at multiples of 64.
    if end - first > 64 { end -= end % 64 }
    let portion = first..<min(end, blocks.upperBound)
    (source.portion, source.time) = (portion, now)
    core.setBackfill(portion, at: now)
    return first
  }

  /// Moves on in the current log, and notes what stays missing.
  private func pass(to end: UInt64) {
    guard let (key, blocks) = gaps.popLast() else { return }
    if !isWhole(key, blocks.lowerBound..<end) { missed[key] = (missed[key] ?? blocks).lowerBound..<end }
    if end < blocks.upperBound { gaps.append((key, end..<blocks.upperBound)) } else { closeSource() }
  }

  /// Whether each of the blocks is stored, or given up by a compaction.
  private func isWhole(_ key: Fixed32, _ blocks: Range<UInt64>) -> Bool {
    func check(_ log: Hypercore) throws -> Bool {
      let kept = blocks.clamped(to: try log.cut().start..<UInt64.max)
      return try kept.isEmpty || log.has(kept)
    }
    return blocks.isEmpty || (try? withLog(key, check)) == true
  }

  /// Nil if the log is not stored.
  private func withLog<R>(_ key: Fixed32, _ body: (Hypercore) throws -> R) throws -> R? {
    guard try node.store.has(key: key) else { return nil }
    let log = try node.store.get(key: key, isReadOnly: true)
    defer { log.close() }
    return try body(log)
  }

  /// Nil while another process writes to the store, for which the node must not wait.
  private func openSource(_ key: Fixed32, at now: UInt64) throws -> Source? {
    let known = replicator.core(discoveryKey(of: key))
    if let known, replicator.isActive(known.log.discoveryKey) {
      return source?.core === known ? source : Source(core: known, time: now)
    }
    guard !node.store.isWrittenByOthers else { return nil }
    let log = try known?.log ?? node.store.get(key: key)
    // This makes it a log of the registry, which the node serves and scrubs.
    if try log.userData(UserDataKey.referrer) == nil { try log.setUserData(UserDataKey.referrer, node.base.key.bytes) }
    return Source(core: replicator.activate(log, policy: .head), time: now)
  }

  private func closeSource() {
    guard let core = source.take()?.core else { return }
    core.setBackfill(0..<0)
    if !isWanted(core.log.key) { replicator.deactivate(core.log.discoveryKey) }
  }
}

import Autobase
import Basics
package import Conflicts
import Corestore
import Glibc
import Hypercore
import HypercoreCrypto
import Pipelines
import RegistryNode
import Remedies
import Synchronization
import Transport

/// Finds conflicts as they are signed, keeps the ``ConflictIndex``, and logs them. It has its own thread and store
/// connection, and leaves the processor to a busy node, so no write waits for it.
package final class ConflictWatcher: @unchecked Sendable {
  private struct Control {
    var extent: StoredSignedOrder.Extent?
    var releases = MemberReleases()
    var (isRunning, isStopping) = (false, false)
  }

  private struct Stopped: Error {}

  /// The wait for news. It is longer than the interval of ``MaintenanceTimer``, so that its end means that there is none.
  private static let roundMilliseconds = TimeScale.scaled(UInt64(1_200))
  /// The least time between two lines of the log, and the longest that a line waits for the end of a merge.
  private static let lineMilliseconds = TimeScale.scaled(UInt64(30_000))
  /// Without a new conflict, the file is written after so many places. A restart repeats at most these.
  private static let savingDistance: UInt64 = 20_000

  private let directory: String
  private let reporter: Reporter
  private let control = Monitor(Control())
  private let published: Mutex<ConflictIndex>
  /// Only the node's thread uses this property.
  private var followed: StoredSignedOrder.Extent?
  // Only the watcher's thread uses the following properties.
  private var working: ConflictIndex
  private var saved: (counts: ConflictCounts, place: UInt64)
  private var nextSaving: UInt64 = 0
  private var logged: ConflictCounts
  private var loggedUncheckedCount = 0
  private var open: (order: StoredSignedOrder, finder: ConflictFinder)?
  private var (sliceEnd, lastLine, lastSettled): (UInt64, UInt64?, UInt64) = (0, nil, 0)

  init(directory: String, _ reporter: Reporter) {
    (self.directory, self.reporter) = (directory, reporter)
    let index = ConflictIndex.read(in: directory)
    published = Mutex(index)
    (working, saved, logged) = (index, (ConflictCounts(in: directory), index.place), index.counts)
  }

  package var index: ConflictIndex { published.withLock { $0 } }

  /// Tells the thread what is signed, and starts it if necessary.
  func follow(_ node: RegistryNode) {
    guard let extent = try? StoredSignedOrder.Extent(node.base), extent.system.length > 0 else { return }
    let isNews = exchange(&followed, with: extent) != extent
    let releases = isNews ? try? node.base.reading { try MemberReleases(node) } : nil
    control.change { control in
      (control.extent, control.releases) = (extent, releases ?? control.releases)
      guard !control.isRunning, !control.isStopping else { return }
      control.isRunning = (try? WorkerThread.detach(stackByteCount: 8 << 20) { [self] in run() }) != nil
    }
  }

  /// Returns when the thread has closed its connection to the store.
  func stop() {
    control.change { $0.isStopping = true }
    control.change(when: { !$0.isRunning }) { _ in }
  }

  private func run() {
    var (done, round, idleCount, failureCount) = (StoredSignedOrder.Extent?.none, 0, 0, 0)
    lastSettled = TransportLoop.now
    while case let now = control.wait(
      milliseconds: Self.roundMilliseconds, until: { $0.isStopping || failureCount == 0 && $0.extent != done }),
      !now.isStopping, let extent = now.extent
    {
      let before = index.counts
      (round, idleCount) = (round + 1, extent == done ? idleCount + 1 : 0)
      // Fetched blocks and compactions leave the extent as it is.
      let isUnfinished = working.hasGaps || working.place < extent.system.length || working.watchedCount > 0
      let retries = round % 5 == 0 && isUnfinished
      do {
        if extent != done || retries { try examine(extent, now.releases, retriesGaps: retries) }
        (done, failureCount) = (extent, 0)
      } catch {
        (open, failureCount) = (nil, failureCount + 1)
        if failureCount == 60 { reporter.problem("cannot look for conflicts: \(error)") }
      }
      if idleCount >= 3 { open = nil }
      publish(isSettled: index.counts == before)
    }
    open = nil
    log()
    control.change { $0.isRunning = false }
  }

  private func examine(_ extent: StoredSignedOrder.Extent, _ releases: MemberReleases, retriesGaps: Bool) throws {
    try open?.order.move(to: extent)
    let order =
      try open?.order
      ?? StoredSignedOrder(
        Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true)), extent)
    order.beforeRead = { [unowned self] in try pause() }
    sliceEnd = TransportLoop.now + 10
    if !working.fits(order) {
      (working, open, logged, loggedUncheckedCount) = (ConflictIndex(), nil, ConflictCounts(), 0)
      published.withLock { $0 = working }
    } else if retriesGaps, let earlier = try working.beforeFilledGap(in: order) {
      (working, open) = (earlier, nil)
    }
    working.releases = releases
    let finder = try open?.finder ?? working.finder(in: order)
    open = (order, finder)
    while try working.advance(finder, in: order, limit: 1_000) { publish(isSettled: false) }
    try working.review(finder, in: order)
  }

  /// After each 10 ms of work, sleeps a moment to see whether the node is busy, and half a second if so.
  private func pause() throws {
    guard TransportLoop.now >= sliceEnd else { return }
    let used = clock()
    usleep(5_000)
    let isBusy = clock() - used > 500
    if control.wait(milliseconds: isBusy ? 500 : 0, until: \.isStopping).isStopping { throw Stopped() }
    sliceEnd = TransportLoop.now + 10
  }

  /// - Parameter isSettled: whether the last round has found nothing, so that a merge seems to be over.
  private func publish(isSettled: Bool) {
    // While the thread goes through a filled gap, its counts are too low.
    guard working.place >= index.place else { return }
    published.withLock { $0 = working }
    let now = TransportLoop.now
    let hasNews = working.counts != saved.counts || working.place >= saved.place + Self.savingDistance
    if hasNews, now >= nextSaving, working.write(in: directory) {
      saved = (working.counts, working.place)
      // The file has the marks of all open conflicts, so a large merge makes it large.
      nextSaving = now + UInt64(working.watchedCount / 20)
    }
    if isSettled || working.counts.ofMerges == logged.ofMerges { lastSettled = now }
    if working.counts.ofMerges == logged.ofMerges { logged = working.counts }
    guard isSettled || now >= lastSettled + Self.lineMilliseconds,
      now >= lastLine.map({ $0 + Self.lineMilliseconds }) ?? 0
    else { return }
    log()
  }

  private func log() {
    if case let count = index.uncheckedCount, exchange(&loggedUncheckedCount, with: count) < count {
      reporter.notice(
        "Writes may have been overwritten when the members' logs were merged. This node cannot check, because "
          + "compaction has deleted that history. Run `ab-linearize conflicts` at another node",
        event: "conflicts")
      lastLine = TransportLoop.now
    }
    var new = index.counts
    guard new.ofMerges > logged.ofMerges else { return }
    let old = exchange(&logged, with: new)
    (new.refused, new.replaced) = (
      new.refused - min(new.refused, old.refused), new.replaced - min(new.replaced, old.replaced)
    )
    // A conflict that was counted as closed may have opened since.
    let text = new.refused + new.replaced == 0 ? "\(new.open) open" : new.text
    reporter.notice(
      "Writes were lost when the members' logs were merged: \(text). `ab-linearize conflicts` lists them",
      event: "conflicts", remedyAt: .here)
    lastLine = TransportLoop.now
  }
}

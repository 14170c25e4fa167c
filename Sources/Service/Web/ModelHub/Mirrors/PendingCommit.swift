import Basics
import HubProtocol
import Upstream

/// The changes to a mirrored commit that are not signed yet, and when to publish them. Times are in milliseconds.
///
/// Each version repeats the list of all its files in the logs. So a burst of files shares one version, and a few files
/// that join a long list wait for more.
struct PendingCommit {
  private static let delay = (quiet: UInt64(500), burst: UInt64(15_000), afterFailure: UInt64(2_000))
  static let longestDelay = TimeScale.scaled(UInt64(3_600_000))

  var snapshot: HubSnapshot
  var revisions: Set<String> = []
  var files: [FileList.File: MirrorWriter.Content] = [:]
  /// The number of files that the commit's version has already.
  var keptCount = 0
  /// Whether the files take too much space to wait.
  var isBulky = false
  var hasNewDoubts = false
  /// How many small additions to the commit were published lately. Each makes the next wait four times as long.
  var additionCount: Int
  private(set) var changeCount = 0
  private(set) var failure: String?
  private(set) var failureCount = 0
  /// Those of the failures that came from the files, and not from the cluster.
  private var fileFailureCount = 0
  private var time: (first: UInt64, last: UInt64, retry: UInt64)

  init(_ snapshot: HubSnapshot, additionCount: Int, at now: UInt64) {
    (self.snapshot, self.additionCount, time) = (snapshot, additionCount, (now, now, 0))
  }

  var isSmallAddition: Bool {
    keptCount >= 100 && files.count < keptCount / 16 && revisions.isEmpty && !isBulky && !hasNewDoubts
  }

  var due: UInt64 {
    let usual = hasNewDoubts ? 0 : min(time.last + Self.delay.quiet, time.first + Self.delay.burst)
    // A change after a failure is a reason to try again sooner.
    guard failure == nil else { return min(time.last + Self.delay.quiet, time.retry) }
    guard isSmallAddition else { return usual }
    let wait = TimeScale.scaled(7 * UInt64(keptCount)) << (2 * min(additionCount, 8))
    return max(usual, time.first + min(wait, Self.longestDelay))
  }

  /// Whether to add the files that other commits have. Those may be lost, so some attempts do without them in the end.
  var sharesFiles: Bool { fileFailureCount < 4 || fileFailureCount.isMultiple(of: 2) }

  mutating func noteChange(at now: UInt64) { (time.last, changeCount) = (now, changeCount + 1) }

  /// Leaves what has changed since `done` was taken for publishing.
  mutating func subtract(_ done: PendingCommit, at now: UInt64) {
    files = files.filter { done.files[$0.key] == nil }
    revisions.subtract(done.revisions)
    (isBulky, hasNewDoubts) = (isBulky && !files.isEmpty, snapshot.doubted != done.snapshot.doubted)
    (failure, failureCount, fileFailureCount, time.first) = (nil, 0, 0, now)
  }

  /// Backs off exponentially, since each attempt leaves an unfinished version in the logs.
  mutating func fail(_ cause: String, isAboutFiles: Bool, at now: UInt64) {
    if isAboutFiles { fileFailureCount += 1 }
    // Keep only uploads: a version that was to supply a content may be gone. The next reader finds another source.
    files = files.filter { if case .upload = $0.value.source { true } else { false } }
    time.retry = now + Self.delay.afterFailure << min(failureCount, 7)
    (failure, failureCount, time.last) = (cause, failureCount + 1, time.retry)
  }
}

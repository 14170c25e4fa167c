import Autobase
import Basics
import ByteCoding
import Corestore
import Glibc
import Hypercore
import HypercoreCrypto
import JSON
import Pipelines
import RegistryNode
import Synchronization
import SystemPackage

/// Verifies the logs and views of a node periodically, to find damage while peers still have the blocks. Damage that
/// readers have reported (``DamagedBlock``) is repaired at once. Reports about other logs, which may be replicas of
/// models, go to `onOtherBlock`.
///
/// The scrubber has its own thread and store connection, so the node sees its repairs like those of `hc-log clear`. It
/// reads about 10,000 blocks a second. After a round it pauses for a minute plus ten times the round's duration. The
/// file `scrub` keeps the report across restarts.
final class LogScrubber: @unchecked Sendable {
  private static let stepCount: UInt64 = 256
  private static let stepMicroseconds: UInt32 = 20_000
  private static let idleMicroseconds: UInt32 = 250_000
  private static let restMilliseconds = TimeScale.scaled(UInt64(60_000))

  private let directory: String
  private let registry: Fixed32
  private let reporter: Reporter
  private let onReport: @Sendable (ScrubReport) -> Void
  private let onOtherBlock: @Sendable (DamagedBlock) -> Void
  private let pendingDamageCount = Atomic<UInt64>(0)
  /// Held during each step, so that none outlasts ``stop()``.
  private let isRunning = Mutex(true)
  // The lock of `isRunning` guards the following properties.
  private var store: Corestore?
  private var report = ScrubReport() { didSet { if report != oldValue { onReport(report) } } }
  private var round: (start: UInt64, logs: [(record: CoreRecord, blocks: Range<UInt64>)], blockCount: UInt64)?
  private var roundTime = SystemClock.milliseconds() + restMilliseconds
  private var hasFailed = false

  private var path: String { directory + "/scrub" }

  init(
    directory: String, registry: Fixed32, _ reporter: Reporter, onReport: @escaping @Sendable (ScrubReport) -> Void,
    onOtherBlock: @escaping @Sendable (DamagedBlock) -> Void
  ) {
    self.onOtherBlock = onOtherBlock
    (self.directory, self.registry, self.reporter, self.onReport) = (directory, registry, reporter, onReport)
  }

  func start() {
    do { try WorkerThread.detach { [self] in run() } } catch {
      reporter.problem("cannot check the logs for damage: \(error)")
    }
  }

  func stop() { isRunning.withLock { ($0, store) = (false, nil) } }

  /// Counts a damaged block of a model's replica in the report. Can be called from any thread.
  func countDamage() { pendingDamageCount.add(1, ordering: .relaxed) }

  private func run() {
    let file = try? FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .nonBlocking])
    let saved = try? file?.closeAfter { try file.map { ScrubReport(try JSON(parsing: $0.bytes(1 << 20))) } }
    isRunning.withLock { if $0, let saved { report = saved } }
    while let pause = isRunning.withLock({ $0 ? step() : nil }) { usleep(pause) }
  }

  /// Repairs reported damage, and verifies the next blocks if a round is due.
  ///
  /// - Returns: the pause before the next step, in microseconds.
  private func step() -> UInt32 {
    if case let count = pendingDamageCount.exchange(0, ordering: .relaxed), count > 0 {
      report.damageCount += count
      save(report)
    }
    let (noted, now) = (DamagedBlock.noted(in: directory), SystemClock.milliseconds())
    guard round != nil || now >= roundTime || !noted.isEmpty || !report.losses.isEmpty else {
      store = nil
      return Self.idleMicroseconds
    }
    do {
      let store = try self.store ?? Corestore(directory: directory, options: StoreOptions(create: false))
      self.store = store
      for block in noted {
        if let record = try logs(store).first(where: { $0.key == block.log }) {
          try repair(record, block.index..<block.index + 1, in: store)
        } else {
          onOtherBlock(block)
        }
        block.forget(in: directory)
      }
      try removeRecoveredLosses(in: store)
      if round != nil || now >= roundTime { try advance(store, now) }
      hasFailed = false
      return round == nil ? Self.idleMicroseconds : Self.stepMicroseconds
    } catch {
      let isBusy = (error as? StoreError)?.category == .temporary
      if !isBusy, !exchange(&hasFailed, with: true) { reporter.problem("cannot check the logs for damage: \(error)") }
      store = nil
      return 4 * Self.idleMicroseconds
    }
  }

  /// The records of the registry's logs and views. The logs are not opened, since some damage makes that fail.
  private func logs(_ store: Corestore) throws -> [CoreRecord] {
    try store.read {
      try store.cores().filter {
        try store.context.storage.userData(UserDataKey.referrer, in: $0.area) == registry.bytes
      }
    }
  }

  private func advance(_ store: Corestore, _ now: UInt64) throws {
    if round == nil {
      let all = try logs(store).map { (record: $0, blocks: 0..<(try store.length(of: $0))) }
      // Shuffled, so that a node that restarts often does not verify the same logs each time.
      round = (now, all.shuffled(), all.reduce(0) { $0 + $1.blocks.upperBound })
    }
    guard let (start, logs, blockCount) = round else { return }
    guard let (record, blocks) = logs.last else {
      (round, roundTime) = (nil, now + Self.restMilliseconds + 10 * (now - min(now, start)))
      var done = report
      (done.time, done.blockCount) = (now, blockCount)
      return save(done)
    }
    // Advance before the repair can throw, or one bad page would keep all later blocks from being verified.
    let end = min(blocks.lowerBound + Self.stepCount, blocks.upperBound)
    round?.logs.replaceSubrange(
      (logs.count - 1)..., with: end < blocks.upperBound ? [(record, end..<blocks.upperBound)] : [])
    try repair(record, blocks.lowerBound..<end, in: store)
  }

  private func repair(_ known: CoreRecord, _ blocks: Range<UInt64>, in store: Corestore) throws {
    // A manifest can arrive during a round.
    guard let record = try store.read({ try store.context.storage.core(known.id) }),
      case let found = try store.repair(record, blocks: blocks, isDryRun: true), found.isNeeded
    else { return }
    let lost = found.isHeadSigned ? found.lostBlocks : [0..<0]
    let new = lost.filter { blocks in !report.losses.contains { $0.log == record.key && $0.blocks == blocks } }
    let (cut, name) = ((try? store.get(key: record.key).cut().start) ?? 0, KeyIdentifier.encode(record.key))
    var next = report
    next.losses += new.map { .init(record.key, blocks: $0, time: SystemClock.milliseconds(), cut: cut) }
    // Save the losses before the repair removes the blocks: nothing else records that the node had them.
    if found.isHeadSigned {
      save(next)
      _ = try store.repair(record, blocks: blocks, isDryRun: false)
    } else if new.isEmpty {
      return
    }
    next.damageCount += UInt64(found.mendedHashes + found.lostDrafts.count + lost.reduce(0) { $0 + max(1, $1.count) })
    save(next)
    let text = lost.first.map {
      $0.isEmpty
        ? "The head of \(name) (the record of its length and signature) is damaged"
        : "Block \($0.lowerBound) of \(name) is damaged, and is being downloaded again"
    }
    reporter.notice(text ?? "Repaired damage in \(name)", event: "log-damaged")
  }

  private func removeRecoveredLosses(in store: Corestore) throws {
    var next = report
    next.losses = try report.losses.filter { loss in
      guard let record = try store.cores().first(where: { $0.key == loss.log }) else { return false }
      guard !loss.blocks.isEmpty else { return try !store.repair(record, blocks: 0..<0, isDryRun: true).isHeadSigned }
      let log = try store.get(key: loss.log)
      let start = try log.cut().start
      return try !log.has(loss.blocks.clamped(to: (start == loss.cut ? 0 : start)..<max(start, log.length)))
    }
    if next != report { save(next) }
  }

  /// Sets the report and writes it to its file. If writing fails, as on a full disk, the update is lost at a restart.
  private func save(_ new: ScrubReport) {
    report = new
    replaceStateFile(path, with: new.json.utf8() + [10])
  }
}

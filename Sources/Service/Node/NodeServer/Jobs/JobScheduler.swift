import Autobase
import Basics
import ByteCoding
import Corestore
import Registry
import RegistryNode

/// Starts a node's backups and compactions when they are due, and keeps their results (docs/internals/adr/0053). It runs
/// on the event loop of the process that talks to the peers, since that knows their clocks.
final class JobScheduler {
  /// How long one job waits for the other, and the first backup for ``joiningReasons``.
  private static let patienceMilliseconds = TimeScale.scaled(UInt64(3_600_000))
  /// How much uptime a crash may lose.
  private static let saveMilliseconds = TimeScale.scaled(UInt64(600_000))
  /// With these waits, the store lacks much of the database.
  private static let incompleteReasons: Set<NodeStatus.Reason?> = [
    .bootstrap, .recovery, .behind, .fastForward, .viewBlocks,
  ]
  /// A new node has these waits until it has joined. Other nodes may have them for long, and still need backups.
  private static let joiningReasons: Set<NodeStatus.Reason?> = [
    .notAdmitted, .peer, .firstNode, .blocks, .missingNode, .files, .program,
  ]

  private unowned let host: NodeHost
  private let jobs: any ScheduledJobs
  private let reporter: Reporter
  private var state: JobFile
  /// The time of the event loop at the start, and up to which `state` has the uptime.
  private let startTime: UInt64
  private var saveTime: UInt64
  private var folderCheck: JobRun?
  private var isFolderUnusable = false
  private var backup: JobRun?
  private var backupDelay: String?
  private var damage = DamageWatch()
  /// Whether a backup has succeeded since the last ``add(to:)``.
  private var hasNewSnapshot = false
  private var compaction: (run: JobRun, length: UInt64)?

  init(_ jobs: any ScheduledJobs, of host: NodeHost, _ reporter: Reporter, at now: UInt64) {
    (self.jobs, self.host, self.reporter, startTime, saveTime) = (jobs, host, reporter, now, now)
    state = JobFile.read(in: host.directory)
    guard let target = jobs.backupTarget.map({ "\(Hex.encode(host.registryKey.bytes)) \($0.hasSecrets) \($0.folder)" })
    else { return }
    host.driver.cards.makesBackups = true
    if !state.backup.subject.isExactly(target) {
      state.backup = JobRecord(subject: target, since: SystemClock.milliseconds())
      save(at: now)
    }
    folderCheck = JobRun { [wasUsed, store = host.directory] in jobs.checkBackupFolder(store: store, wasUsed: wasUsed) }
  }

  private var wasUsed: Bool { jobs.backupTarget?.folder.isExactly(state.usedFolder) == true }

  func tick(at now: UInt64) {
    let (before, time) = (state, SystemClock.milliseconds())
    collectResults(at: now, time)
    if let folder = jobs.backupTarget?.folder, let finding = damage.tick(in: folder, at: now) {
      reporter.problem("the backup folder is damaged: \(finding)")
    }
    if jobs.backupTarget != nil { startBackupIfDue(at: now, time) }
    markHistory(at: now, time)
    startCompactionIfDue(at: now, time)
    if state != before || now >= saveTime + Self.saveMilliseconds { save(at: now) }
  }

  func save(at now: UInt64) {
    (state.uptime, saveTime) = (uptime(at: now), now)
    state.write(in: host.directory)
  }

  private func uptime(at now: UInt64) -> UInt64 { state.uptime + now - min(now, saveTime) }

  private func collectResults(at now: UInt64, _ time: UInt64) {
    if let outcome = folderCheck?.outcome, let check = folderCheck.take(), outcome.failure != nil { backup = check }
    if let outcome = backup?.outcome, let run = backup.take() {
      if !isFolderUnusable || outcome.failure != state.backup.failure { report(outcome, "backup") }
      isFolderUnusable = outcome.isFolderUnusable
      if outcome.failure == nil {
        (state.usedFolder, hasNewSnapshot) = (jobs.backupTarget?.folder ?? "", true)
        damage.noteSnapshot(at: now)
      }
      state.backup.note(outcome, begunAt: run.time, at: time)
    }
    if let outcome = compaction?.run.outcome, let (run, length) = compaction.take() {
      if !outcome.isHeldBack || outcome.warnings != state.compaction.warnings { report(outcome, "compaction") }
      if outcome.failure == nil, !outcome.isHeldBack { state.marks.forget(through: length) }
      state.compaction.note(outcome, begunAt: run.time, at: time)
    }
  }

  private func report(_ result: JobResult, _ name: String) {
    if let cause = result.failure {
      reporter.problem("the scheduled \(name) failed: \(cause)")
    } else {
      reporter.notice("The scheduled \(name) is done" + (result.summary.map { ": \($0)" } ?? ""), event: name)
    }
    for text in result.warnings { reporter.notice("warning: \(text)", event: name + "-warning") }
    for text in result.hints { reporter.notice("hint: \(text)", event: name + "-hint") }
  }

  private func mayStart(beside other: JobRun?) -> Bool {
    other?.hasTaken(milliseconds: Self.patienceMilliseconds) != false
  }

  // MARK: Backups

  private func startBackupIfDue(at now: UInt64, _ time: UInt64) {
    backupDelay = folderCheck == nil ? nil : "the check of the backup folder"
    guard backup == nil, folderCheck == nil, state.backup.isDailyRunDue(at: time) || damage.isBackupDue(at: now),
      !state.backup.isPaused(at: time), mayStart(beside: compaction?.run)
    else { return }
    // A node that was down gets a moment to catch up, or its snapshot of the day would be stale.
    backupDelay = delay(mayBeJoining: now < startTime + Self.patienceMilliseconds / (wasUsed ? 60 : 1))
    // A node that has nothing to back up is not overdue.
    if host.node.base.info.members == 0, time > state.backup.since + Self.saveMilliseconds { state.backup.since = time }
    guard backupDelay == nil else { return }
    backup = JobRun { [jobs, wasUsed, store = host.directory] in
      jobs.checkBackupFolder(store: store, wasUsed: wasUsed) ?? jobs.backUp(store: store)
    }
  }

  /// What the node must have before a job is of use.
  private func delay(mayBeJoining: Bool) -> String? {
    do {
      let status = try host.status()
      var reasons = Self.incompleteReasons
      if mayBeJoining { reasons.formUnion(Self.joiningReasons.union(host.joined == nil ? [] : [.membership])) }
      return status.waits.first { reasons.contains($0.knownReason) }?.text
        ?? (status.base.info.members == 0 ? "the database" : nil)
    } catch { return "the store: \(error)" }
  }

  var backupStatus: JobStatus? {
    guard jobs.backupTarget != nil, case let time = SystemClock.milliseconds() else { return nil }
    var status = state.backup.status(at: time)
    (status.isDue, status.isRunning, status.delay) = (state.backup.isDailyRunDue(at: time), backup != nil, backupDelay)
    if isFolderUnusable || state.backup.isDailyRunOverdue(at: time) { status.needsOperator = true }
    if let finding = damage.finding { (status.damage, status.isDue, status.needsOperator) = (finding, true, true) }
    return status
  }

  /// Makes the cluster expect backups: when a member first has `--backup`, and again with each of its snapshots.
  func add(to last: inout LastBackup) {
    guard jobs.backupTarget != nil else { return }
    // A store from before 0.5.0 has the time only in the file `jobs`.
    if last.time == nil, let time = state.backup.successTime { last.noteSnapshot(begunAt: time) }
    guard exchange(&hasNewSnapshot, with: false) || !last.isDecided, !last.isExpected,
      (try? host.node.base.reading({ try host.node.isWriter() })) == true
    else { return }
    last.expect(at: SystemClock.milliseconds())
  }

  // MARK: Compactions

  private func markHistory(at now: UInt64, _ time: UInt64) {
    guard let age = jobs.historyMilliseconds, let clocks = host.driver.clocks(at: now), case let base = host.node.base,
      let length = try? base.reading({ try base.view(RegistryView.name).signedLength })
    else { return }
    // A forced replacement of the indexers can undo signed changes, so lengths from before it say nothing.
    let history = "\(Hex.encode(base.key.bytes)) \(base.info.encryptionLength)"
    if state.compaction.subject != history {
      (state.compaction, state.marks) = (JobRecord(subject: history, since: time), HistoryMarks())
    }
    state.marks.note(length, keeping: age, clocks, uptime: uptime(at: now))
  }

  /// The length of the view before which history is due to be deleted.
  private func expiredLength(at now: UInt64) -> UInt64? {
    guard let age = jobs.historyMilliseconds, let clocks = host.driver.clocks(at: now) else { return nil }
    return state.marks.length(olderThan: age, clocks, uptime: uptime(at: now))
  }

  private func startCompactionIfDue(at now: UInt64, _ time: UInt64) {
    guard compaction == nil, !state.compaction.isPaused(at: time), mayStart(beside: backup ?? folderCheck),
      let length = expiredLength(at: now)
    else { return }
    // Later, a store that lacks blocks lets the compaction fail, so that it is reported.
    if now < startTime + Self.patienceMilliseconds, delay(mayBeJoining: false) != nil { return }
    // The command would merge the rest of a backlog at once.
    if (try? host.status())?.base.writers.contains(where: { $0.isTakenInPieces && $0.hasWaitingEntries }) == true {
      return
    }
    let run = JobRun { [jobs, store = host.directory] in jobs.compact(store: store, before: length) }
    compaction = (run, length)
  }

  func compactionStatus(at now: UInt64) -> JobStatus? {
    guard jobs.historyMilliseconds != nil else { return nil }
    var status = state.compaction.status(at: SystemClock.milliseconds())
    (status.isDue, status.isRunning) = (expiredLength(at: now) != nil, compaction != nil)
    status.needsOperator =
      status.isDue && status.needsOperator || compaction?.run.hasTaken(milliseconds: JobRecord.day) == true
    return status
  }
}

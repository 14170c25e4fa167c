import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Registry
import Replication

/// Tracks the state of each replica that a node wants, and schedules the jobs that fetch what is missing.
///
/// A few large jobs run at a time, and many small ones, which mostly wait for round trips. A drive has at most one job.
/// A stalled job makes way for others, and is retried with exponential backoff, or when peers or versions change.
final class FetchQueue {
  enum Goal: Hashable {
    case version(VersionID)
    /// The newest state of a drive.
    case head(Fixed32)
  }

  struct Task {
    let goal: Goal
    let drive: Fixed32
    /// Names the goal in messages.
    let text: String
    /// The total size of the files, if known.
    var byteCount: UInt64?
    /// Whether a publisher is waiting for the replica.
    var isUrgent = false
    /// Reads a version of the same model.
    var version: (VersionID) throws -> ModelVersion? = { _ in nil }
  }

  struct Replica {
    enum State: Equatable {
      case unchecked, lacking, complete
      /// The drive does not fit within the node's storage limit.
      case excluded
      case failed(String)
    }

    var state = State.unchecked
    /// The content blocks that the replica needs; nil until its file list has been read.
    var blocks: [Range<UInt64>]?
    var contents: Fixed32?
    /// The fork and length of the file list.
    var (fork, length): (UInt64, UInt64) = (0, 0)
    var byteCount: UInt64 = 0
    /// Whether the last attempt has failed for a lasting reason, such as a lack of space.
    fileprivate(set) var isRefused = false
    fileprivate var retry: (time: UInt64, count: UInt64) = (0, 0)
  }

  private struct Running {
    let task: Task
    let job: FetchJob
    /// The size of a job that was started as a small one; nil for a large one.
    let smallByteCount: UInt64?
    /// When the job last made progress, and how many bytes had arrived by then.
    var progress: (time: UInt64, byteCount: UInt64)
  }

  private static let largeCount = 2
  /// Limits on all small jobs together. Their bytes may all be in flight at once, and delay the indexers' votes.
  private static let small = (count: 64, byteCount: UInt64(2 << 20))
  /// Milliseconds without progress until a job is stalled: `asking` with requests in flight, otherwise `idle`.
  private static let stallTimeout: (idle: UInt64, asking: UInt64) = (2_000, 60_000)

  private(set) var replicas: [Goal: Replica] = [:]
  /// Called when the state of a goal changes.
  var onChange: (Task, Replica.State) -> Void = { _, _ in }
  /// Whether a drive without a version may be kept at this size.
  var admits: (Fixed32, UInt64) -> Bool = { _, _ in true }
  private(set) var nextDeadline: UInt64?
  /// Whether another tick would make progress without waiting for peers.
  private(set) var isBusy = false
  /// Counts the steps in which a job made progress locally.
  private(set) var localStepCount: UInt64 = 0

  private let store: Corestore
  private let kept: KeptDrives
  private let logs: DriveLogs
  /// The incomplete tasks without a running job, most urgent first.
  private(set) var waiting: [Task] = []
  private var running: [Running] = []
  private var crew: FileFetch.Crew?

  init(_ store: Corestore, _ kept: KeptDrives, _ logs: DriveLogs) {
    (self.store, self.kept, self.logs) = (store, kept, logs)
  }

  subscript(goal: Goal) -> Replica { replicas[goal] ?? Replica() }

  func isWorking(on drive: Fixed32) -> Bool { running.contains { $0.task.drive == drive } }
  var unfinished: [Task] { running.map(\.task) + waiting }

  /// Forgets the state of a goal that the node has dropped, since its blocks may be deleted.
  func forget(_ goal: Goal) { replicas[goal] = nil }

  /// Replaces the set of tasks. Jobs for other goals are canceled; complete and excluded goals are skipped.
  func want(_ tasks: [Task]) {
    let goals = Set(tasks.map(\.goal))
    for item in running where !goals.contains(item.task.goal) { item.job.end() }
    running.removeAll { !goals.contains($0.task.goal) }
    var seen = Set(running.map(\.task.goal))
    waiting = tasks.filter { ![.complete, .excluded].contains(self[$0.goal].state) && seen.insert($0.goal).inserted }
  }

  /// Makes the next ``want(_:)`` look at a goal again.
  func recheck(_ goal: Goal) {
    if [.complete, .excluded].contains(self[goal].state) { replicas[goal]?.state = .unchecked }
    replicas[goal]?.retry = (0, 0)
  }

  /// Resets the backoff of waiting tasks, because a peer may now have what was missing.
  func retrySoon(_ isConcerned: (_ drive: Fixed32) -> Bool = { _ in true }) {
    for task in waiting where isConcerned(task.drive) { replicas[task.goal]?.retry = (0, 0) }
  }

  func step(at now: UInt64, work: inout Int) {
    (isBusy, nextDeadline) = (false, nil)
    var unfinished = running[...]
    running = []
    while let item = unfinished.popFirst() ?? (work > 0 ? start(at: now) : nil) {
      // Every job must request its blocks again on every tick, so each gets a minimal budget.
      work = max(work, 1)
      if let item = step(item, at: now, work: &work) { running.append(item) }
    }
    if work <= 0, !waiting.isEmpty { isBusy = true }
    for task in waiting where self[task.goal].retry.time > now { wake(at: self[task.goal].retry.time) }
    if running.isEmpty { crew = nil }
  }

  private func wake(at time: UInt64) { nextDeadline = min(nextDeadline ?? time, time) }

  private func isDue(_ task: Task, _ now: UInt64) -> Bool { self[task.goal].retry.time <= now }

  private func start(at now: UInt64) -> Running? {
    let (sizes, drives) = (running.compactMap(\.smallByteCount), Set(running.map(\.task.drive)))
    let (largeCount, room) = (running.count - sizes.count, Self.small.byteCount - sizes.reduce(0, +))
    func isSmall(_ task: Task) -> Bool { sizes.count < Self.small.count && task.byteCount ?? .max <= room }
    while let index = waiting.firstIndex(where: { task in
      (isSmall(task) || largeCount < Self.largeCount * (task.isUrgent ? 2 : 1)) && isDue(task, now)
        && !drives.contains(task.drive)
    }) {
      let task = waiting.remove(at: index)
      let context = FetchJob.Context(store: store, kept: kept, logs: logs) { [unowned self] in
        crew = crew ?? FileFetch.Crew()
        return crew
      }
      do {
        var version: ModelVersion?
        if case .version(let id) = task.goal { version = try task.version(id) }
        let job = try FetchJob(task.drive, version, context) { [unowned self, version] in
          version != nil || admits(task.drive, $0)
        }
        if let parent = version?.parent, case let known = self[.version(parent)], known.state == .complete,
          let old = try? task.version(parent)
        {
          job.skipUnchangedFiles(old)
        }
        return Running(task: task, job: job, smallByteCount: isSmall(task) ? task.byteCount : nil, progress: (now, 0))
      } catch {
        postpone(task, nil, .failed("\(error)"), at: now)
      }
    }
    return nil
  }

  /// - Returns: nil when the job has ended.
  private func step(_ item: Running, at now: UInt64, work: inout Int) -> Running? {
    var item = item
    let (task, job) = (item.task, item.job)
    let step: FetchJob.Step
    do { step = try job.step(&work) } catch let error as StoreError where error.category == .temporary {
      step = .working
    } catch {
      postpone(task, job, .failed("\(error)"), at: now)
      replicas[task.goal]?.isRefused = error is FetchJob.Obstacle
      return nil
    }
    guard step != .complete, step != .excluded else {
      job.end()
      set(task, job, step == .complete ? .complete : .excluded)
      replicas[task.goal]?.retry = (0, 0)
      return nil
    }
    if job.isLacking, self[task.goal].state != .lacking { set(task, nil, .lacking) }
    let byteCount = job.cores.reduce(0) { $0 + $1.traffic.bytesDownloaded + $1.log.length }
    if step == .working || byteCount != item.progress.byteCount { item.progress = (now, byteCount) }
    if step == .working { (isBusy, localStepCount) = (true, localStepCount + 1) }
    let idleEnd = item.progress.time + Self.stallTimeout.idle
    let lastEnd = item.progress.time + Self.stallTimeout.asking
    wake(at: now < idleEnd ? idleEnd : lastEnd)
    guard now >= idleEnd else { return item }
    if now < lastEnd, job.cores.haveRequestsInFlight { return item }
    if job.doWithoutProofs() {
      isBusy = true
      item.progress.time = now
      return item
    }
    // The drive may have grown since the job began, and peers may have deleted the contents of the older state.
    let isOutdated = task.goal == .head(task.drive) && job.length > 0 && job.drive.log.length > job.length
    guard now >= lastEnd || isOutdated || waiting.contains(where: { isDue($0, now) }) else { return item }
    postpone(task, job, .lacking, at: now)
    return nil
  }

  private func postpone(_ task: Task, _ job: FetchJob?, _ state: Replica.State, at now: UInt64) {
    job?.end()
    set(task, job, state)
    let count = min(self[task.goal].retry.count + 1, 8)
    replicas[task.goal]?.retry = (now + 1_000 << count, count)
    waiting.append(task)
  }

  private func set(_ task: Task, _ job: FetchJob?, _ state: Replica.State) {
    var replica = self[task.goal]
    let hasChanged = replica.state != state
    (replica.state, replica.isRefused) = (state, false)
    if let job, job.length > 0 {
      (replica.blocks, replica.length, replica.byteCount) = (job.blocks, job.length, job.byteCount)
      replica.fork = job.fork
      replica.contents = try? job.drive.contents().key
    }
    replicas[task.goal] = replica
    if hasChanged { onChange(task, state) }
  }
}

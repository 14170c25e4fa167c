import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Registry
import Replication

/// What a node has of each state of a drive that it wants, and the jobs that bring the rest.
///
/// A few large jobs run at a time, and many small ones, which mostly wait for round trips; one for a drive. One that gets
/// nothing makes way for others, and is tried again ever more rarely, or when there is news.
final class FetchQueue {
  enum Goal: Hashable {
    case version(VersionID)
    /// The newest state of a drive.
    case head(Fixed32)
  }

  struct Task {
    let goal: Goal
    let drive: Fixed32
    /// For messages.
    let text: String
    /// Of its files, if that is known.
    var byteCount: UInt64?
    /// Whether a publisher waits for it.
    var isUrgent = false
    /// Reads a version of the same model.
    var version: (VersionID) throws -> ModelVersion? = { _ in nil }
  }

  struct Holding {
    enum State: Equatable {
      case unchecked, lacking, complete
      /// It does not fit into the node's limit.
      case excluded
      case failed(String)
    }

    var state = State.unchecked
    /// The blocks of contents that it needs; nil as long as that is not known.
    var blocks: [Range<UInt64>]?
    var contents: Fixed32?
    /// Of the list of files.
    var (fork, length): (UInt64, UInt64) = (0, 0)
    var byteCount: UInt64 = 0
    fileprivate var retry: (time: UInt64, count: UInt64) = (0, 0)
  }

  private struct Running {
    let task: Task
    let job: FetchJob
    /// Its size, if it counts among the small ones.
    let smallByteCount: UInt64?
    /// When it last got on, and how many bytes had arrived by then.
    var progress: (time: UInt64, byteCount: UInt64)
  }

  private static let largeCount = 2
  /// All their bytes may be on the way at once, in front of votes.
  private static let small = (count: 64, byteCount: UInt64(2 << 20))
  /// After this time without an answer, and after the longer one with requests still open, a job is stuck.
  private static let patience: (idle: UInt64, asking: UInt64) = (2_000, 60_000)

  private(set) var holdings: [Goal: Holding] = [:]
  /// Called when a goal has another state.
  var onChange: (Task, Holding.State) -> Void = { _, _ in }
  /// Whether a drive without a version may be kept at this size.
  var admits: (Fixed32, UInt64) -> Bool = { _, _ in true }
  private(set) var nextDeadline: UInt64?
  /// Whether a job would get on in another turn.
  private(set) var isBusy = false
  /// The turns in which a job got on without a peer.
  private(set) var turnCount: UInt64 = 0

  private let store: Corestore
  private let kept: KeptDrives
  private let logs: DriveLogs
  /// Those that are not complete, most urgent first.
  private(set) var waiting: [Task] = []
  private var running: [Running] = []
  private var crew: FileFetch.Crew?

  init(_ store: Corestore, _ kept: KeptDrives, _ logs: DriveLogs) {
    (self.store, self.kept, self.logs) = (store, kept, logs)
  }

  subscript(goal: Goal) -> Holding { holdings[goal] ?? Holding() }

  func isWorking(on drive: Fixed32) -> Bool { running.contains { $0.task.drive == drive } }
  var unfinished: [Task] { running.map(\.task) + waiting }

  /// What the node knows of a goal that it gives up is forgotten, since its blocks may go.
  func forget(_ goal: Goal) { holdings[goal] = nil }

  /// Replaces the goals that are not reached.
  func want(_ tasks: [Task]) {
    let goals = Set(tasks.map(\.goal))
    for item in running where !goals.contains(item.task.goal) { item.job.end() }
    running.removeAll { !goals.contains($0.task.goal) }
    var seen = Set(running.map(\.task.goal))
    waiting = tasks.filter { ![.complete, .excluded].contains(self[$0.goal].state) && seen.insert($0.goal).inserted }
  }

  /// Makes the next ``want(_:)`` look at a goal again.
  func doubt(_ goal: Goal) {
    if [.complete, .excluded].contains(self[goal].state) { holdings[goal]?.state = .unchecked }
    holdings[goal]?.retry = (0, 0)
  }

  /// Another node may have what was missing.
  func retrySoon(_ isConcerned: (_ drive: Fixed32) -> Bool = { _ in true }) {
    for task in waiting where isConcerned(task.drive) { holdings[task.goal]?.retry = (0, 0) }
  }

  func step(at now: UInt64, work: inout Int) {
    (isBusy, nextDeadline) = (false, nil)
    var unfinished = running[...]
    running = []
    while let item = unfinished.popFirst() ?? (work > 0 ? start(at: now) : nil) {
      // Each job says in each turn which blocks it wants, so each gets a little.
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
      let means = FetchJob.Means(store: store, kept: kept, logs: logs) { [unowned self] in
        crew = crew ?? FileFetch.Crew()
        return crew
      }
      do {
        var version: ModelVersion?
        if case .version(let id) = task.goal { version = try task.version(id) }
        let job = try FetchJob(task.drive, version, means) { [unowned self, version] in
          version != nil || admits(task.drive, $0)
        }
        if let parent = version?.parent, case let known = self[.version(parent)], known.state == .complete,
          let old = try? task.version(parent)
        {
          job.takeForGranted(old)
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
      return nil
    }
    guard step != .complete, step != .excluded else {
      job.end()
      set(task, job, step == .complete ? .complete : .excluded)
      holdings[task.goal]?.retry = (0, 0)
      return nil
    }
    if job.isLacking, self[task.goal].state != .lacking { set(task, nil, .lacking) }
    let byteCount = job.cores.reduce(0) { $0 + $1.traffic.bytesDownloaded + $1.log.length }
    if step == .working || byteCount != item.progress.byteCount { item.progress = (now, byteCount) }
    if step == .working { (isBusy, turnCount) = (true, turnCount + 1) }
    let idleEnd = item.progress.time + Self.patience.idle
    let lastEnd = item.progress.time + Self.patience.asking
    wake(at: now < idleEnd ? idleEnd : lastEnd)
    guard now >= idleEnd else { return item }
    if now < lastEnd, job.cores.areAsking { return item }
    if job.doWithoutProofs() {
      isBusy = true
      item.progress.time = now
      return item
    }
    // The newest state of a drive can have become an earlier one, whose contents are gone.
    let isOutdated = task.goal == .head(task.drive) && job.length > 0 && job.drive.log.length > job.length
    guard now >= lastEnd || isOutdated || waiting.contains(where: { isDue($0, now) }) else { return item }
    postpone(task, job, .lacking, at: now)
    return nil
  }

  private func postpone(_ task: Task, _ job: FetchJob?, _ state: Holding.State, at now: UInt64) {
    job?.end()
    set(task, job, state)
    let count = min(self[task.goal].retry.count + 1, 8)
    holdings[task.goal]?.retry = (now + 1_000 << count, count)
    waiting.append(task)
  }

  private func set(_ task: Task, _ job: FetchJob?, _ state: Holding.State) {
    var holding = self[task.goal]
    let isNews = holding.state != state
    holding.state = state
    if let job, job.length > 0 {
      (holding.blocks, holding.length, holding.byteCount) = (job.blocks, job.length, job.byteCount)
      holding.fork = job.fork
      holding.contents = try? job.drive.contents().key
    }
    holdings[task.goal] = holding
    if isNews { onChange(task, state) }
  }
}

import Autobase
import ByteCoding
import Corestore
import Hypercore
import Registry

/// Holds the suspended requests of a ``RequestScheduler``, and decides when and how each wait ends.
final class WaitQueue {
  typealias Request = RequestScheduler.Request

  /// What to do with a request that leaves the queue.
  enum Action: Equatable {
    /// Run it now, in one batch with the others that wake up.
    case run
    /// Return it to its connection, which submits it again when the caller has read earlier replies.
    case resubmit
    case fail(RegistryFailure)
    /// Send an empty reply.
    case succeed
  }

  private struct Entry {
    let request: Request
    let wait: Wait
    /// When this wait began. A request can go through several.
    let since: UInt64
  }

  private struct Rule {
    /// Whether the wait is over. It is checked after each step of the node, and at `pollTime`.
    let isOver: (WaitQueue, Entry) -> Bool
    var pollTime = UInt64.max
    let onWake: Action
    let deadline: UInt64
    let onTimeout: Action
    /// The answer when the node begins to stop. Nil if the request can still finish while connections drain.
    let onShutdown: Action?
  }

  /// The table of all waits.
  private func rule(for entry: Entry, at now: UInt64) -> Rule {
    let (request, wait) = (entry.request, entry.wait)
    return switch wait {
    case .writeLock:
      Rule(
        isOver: { queue, _ in queue.snapshot.mayWrite }, pollTime: now + Self.lockPollMilliseconds, onWake: .run,
        deadline: max(request.start, excusedTime) + writeMilliseconds, onTimeout: .fail(lockTimeout), onShutdown: nil)
    case .blocks:
      Rule(
        isOver: { $0.mayHaveBlocks($1.request) }, onWake: .run,
        deadline: request.start + timeoutMilliseconds, onTimeout: .fail(wait.failure), onShutdown: nil)
    case .quorum where request.call.options.consistency == .current && request.call.state?.insistsOnQuorum != true:
      Rule(
        isOver: { $0.isConfirmedOrLate($1) }, pollTime: max(now, quorum.nextQuestionTime), onWake: .run,
        deadline: .max, onTimeout: .run, onShutdown: .fail(.stopping))
    case .quorum:
      Rule(
        isOver: { $0.isQuorumDecided($1) }, pollTime: max(now, quorum.nextQuestionTime), onWake: .run,
        deadline: entry.since + Self.shortTimeoutMilliseconds, onTimeout: .fail(wait.failure),
        onShutdown: .fail(.stopping))
    case .earlierChange:
      Rule(
        isOver: { !$0.snapshot.heldCallers.contains($1.request.call.caller) },
        pollTime: now + Self.lockPollMilliseconds, onWake: .run,
        deadline: request.start + timeoutMilliseconds, onTimeout: .fail(wait.failure),
        onShutdown: .fail(.stopping))
    case .signature:
      Rule(
        isOver: { $0.isSigned($1.request.call) || $1.request.call.mayDoWithoutSignature && $0.givesUpOnOutcome($1) },
        pollTime: request.call.mayDoWithoutSignature ? now + Self.majorityPollMilliseconds : .max,
        onWake: request.call.method == RegistryMethod.waitSigned ? .run : .resubmit,
        deadline: request.call.isAbandoned() ? 0 : request.start + timeoutMilliseconds, onTimeout: .fail(wait.failure),
        onShutdown: .fail(wait.failure))
    case .plainSuccess:
      Rule(
        isOver: { $0.isSigned($1.request.call) || $0.givesUpOnOutcome($1) },
        pollTime: now + Self.majorityPollMilliseconds, onWake: .succeed,
        deadline: entry.since + Self.shortTimeoutMilliseconds, onTimeout: .succeed, onShutdown: .succeed)
    case .lastingState:
      Rule(
        isOver: { $0.isSigned($1.request.call) || $0.isStalled($1, for: $0.quorum.patience) },
        pollTime: now + Self.majorityPollMilliseconds, onWake: .resubmit,
        deadline: entry.since + Self.shortTimeoutMilliseconds, onTimeout: .resubmit, onShutdown: .fail(.stopping))
    case .changes:
      Rule(
        isOver: { $0.snapshot.signedLength != $1.request.call.state?.knownLength }, onWake: .resubmit,
        deadline: request.start + Self.shortTimeoutMilliseconds, onTimeout: .resubmit, onShutdown: .fail(.stopping))
    case .yield:
      Rule(isOver: { _, _ in true }, onWake: .resubmit, deadline: 0, onTimeout: .resubmit, onShutdown: nil)
    }
  }

  /// The time limit for a quorum and for a long poll. Callers give up after ten seconds, and should get an answer before.
  private static let shortTimeoutMilliseconds: UInt64 = 5_000
  /// Nothing signals that a majority has fallen silent.
  private static let majorityPollMilliseconds: UInt64 = 100
  /// Nothing signals that another process has released the store's lock without a commit.
  private static let lockPollMilliseconds: UInt64 = 5

  /// The time limit for blocks and for signatures.
  var timeoutMilliseconds: UInt64 = 30_000
  /// The answer to a write that has not got the store's lock in time.
  private let lockTimeout: RegistryFailure
  let quorum: QuorumRead
  /// When to call ``expire()``. It can be earlier than needed, since a request that leaves does not move it.
  private(set) var nextDeadline: UInt64?
  var onDeadline: (() -> Void)?

  private let driver: NodeDriver
  private let awaited: AwaitedWrites
  /// When to look again whether the callers of unsigned writes are still there.
  private var reviewTime: UInt64?
  private let now: () -> UInt64
  private let writeMilliseconds: UInt64
  private var entries: [Entry] = []
  /// When writes last waited for a program, for the node's own worker, or for peers to confirm the log. Those waits end by
  /// themselves.
  private var excusedTime: UInt64 = 0
  /// The signed length at the last pass over the queue, and when it last grew.
  private var progress: (length: UInt64?, time: UInt64) = (nil, 0)
  private var isStopping = false
  private lazy var snapshot = Snapshot(self)
  private var node: RegistryNode { driver.node }

  /// The facts that many waits depend on. Each is read at most once in a pass over the queue.
  private struct Snapshot {
    private unowned let queue: WaitQueue
    lazy var mayWrite = queue.mayWrite(hasWrites: true)
    lazy var signedLength = try? queue.node.base.view(RegistryView.name).signedLength
    lazy var heldCallers = queue.heldCallers
    lazy var prospect = queue.quorum.prospect
    lazy var lacksMajority = queue.quorum.isLost

    init(_ queue: WaitQueue) { self.queue = queue }
  }

  init(_ driver: NodeDriver, _ awaited: AwaitedWrites, writeMilliseconds: UInt64, now: @escaping () -> UInt64) {
    (self.driver, self.awaited, self.writeMilliseconds, self.now) = (driver, awaited, writeMilliseconds, now)
    quorum = QuorumRead(driver, now: now)
    let directory = driver.node.directory ?? "."
    lockTimeout = RegistryFailure(
      StoreError.busy(path: directory + "/" + SQLiteStorage.fileName, timeoutMilliseconds: Int(writeMilliseconds)))
    driver.onAnswer = { [weak self] in self?.setAlarm(now()) }
  }

  /// The number of requests that are held up. Long polls wait by choice, and are not counted.
  var count: Int { entries.count { $0.wait != .changes } }

  // MARK: Entering and leaving

  /// Suspends a request. Returns what to do instead if it cannot wait.
  func add(_ request: Request, _ wait: Wait) -> Action? {
    _ = hasExcusedWait()
    let entry = Entry(request: request, wait: wait, since: now())
    // A call that has given up on signatures comes back only if it has no other answer.
    if case .signature = wait, request.call.state?.hasGivenUpOnOutcome == true {
      return fail(request, with: wait.failure)
    }
    let rule = rule(for: entry, at: entry.since)
    if let action = cutOff(request, by: rule, at: entry.since) { return action }
    entries.append(entry)
    // The question of a quorum read requests votes by itself.
    switch wait {
    case .signature, .plainSuccess, .lastingState: driver.requestVotes(at: entry.since)
    case .changes: driver.requestVotesForFollower(at: entry.since)
    default: break
    }
    return nil
  }

  /// Removes the requests whose wait is over, has timed out, or ends with the shutdown.
  func takeFinished() -> [(request: Request, action: Action)] {
    reviewAwaitedWrites()
    guard !entries.isEmpty else { return [] }
    if isQuorumAwaited { quorum.update() }
    _ = hasExcusedWait()
    snapshot = Snapshot(self)
    let now = now()
    if progress.length != snapshot.signedLength { progress = (snapshot.signedLength, now) }
    if entries.contains(where: { $0.wait == .changes }) { driver.requestVotesForFollower(at: now) }
    var finished: [(request: Request, action: Action)] = []
    entries = entries.filter { entry in
      let rule = rule(for: entry, at: now)
      guard let action = rule.isOver(self, entry) ? rule.onWake : cutOff(entry.request, by: rule, at: now) else {
        return true
      }
      finished.append((entry.request, action))
      return false
    }
    return finished
  }

  /// Nothing signals that a caller has gone between the answer to its write and its question about the outcome.
  private func reviewAwaitedWrites() {
    guard !awaited.isEmpty, case let now = now() else { return reviewTime = nil }
    if reviewTime.map({ now >= $0 }) == true {
      awaited.review()
      reviewTime = nil
    }
    guard !awaited.isEmpty, case let time = reviewTime ?? now + Self.majorityPollMilliseconds else { return }
    reviewTime = time
    setAlarm(time)
  }

  /// Removes the writes that wait for the lock, for blocks or for an earlier change. They must run before newer writes, or an old value would replace
  /// a newer one.
  func takeWrites() -> [Request] {
    var writes: [Request] = []
    entries.removeAll { entry in
      switch entry.wait {
      case .writeLock, .earlierChange: break
      case .blocks where entry.request.call.writes: break
      default: return false
      }
      writes.append(entry.request)
      return true
    }
    return writes
  }

  /// Handles ``nextDeadline``. Call ``takeFinished()`` afterwards, which sets the next one.
  func expire() {
    nextDeadline = nil
    // An answer that comes too late for its call still tells how long a round trip takes.
    if !isQuorumAwaited, quorum.hasOpenQuestion { quorum.update() }
    if isQuorumAwaited, quorum.nextQuestionTime <= now() { quorum.ask() }
  }

  func beginShutdown() { isStopping = true }

  /// Removes the requests that are left when the node ends.
  func takeAll() -> [(request: Request, action: Action)] {
    exchange(&entries, with: []).map { ($0.request, fail($0.request, with: .stopping)) }
  }

  /// The action for a request that may not wait any longer. For any other, sets the alarm and returns nil.
  private func cutOff(_ request: Request, by rule: Rule, at now: UInt64) -> Action? {
    guard let action = (isStopping ? rule.onShutdown : nil) ?? (now >= rule.deadline ? rule.onTimeout : nil) else {
      setAlarm(min(rule.pollTime, rule.deadline))
      return nil
    }
    if action == .succeed { awaited.giveUp(on: request.call) }
    return if case .fail(let failure) = action { fail(request, with: failure) } else { action }
  }

  /// A request about a stored write gets `NOT_SIGNED`, whatever it waited for last: other codes say that nothing was stored.
  private func fail(_ request: Request, with failure: RegistryFailure) -> Action {
    let asksForOutcome = RegistryMethod.waits(request.call.method)
    // If the caller asked another node, that would answer for the write that the clone's original has in the same log position.
    if asksForOutcome, node.logGate.isRefusedClone { return .fail(.twoHistories) }
    let isStored = asksForOutcome || request.call.state?.hasStored == true
    if isStored || failure == Wait.signature(isStored: true).failure { awaited.giveUp(on: request.call) }
    return .fail(isStored ? Wait.signature(isStored: true).failure : failure)
  }

  private func setAlarm(_ time: UInt64) {
    guard time < nextDeadline ?? .max else { return }
    nextDeadline = time
    onDeadline?()
  }

  // MARK: Wake-ups

  /// Whether the node may append now.
  ///
  /// - Parameter hasWrites: whether a write is waiting. The driver limits how long it holds writes back from that moment on.
  func mayWrite(hasWrites: Bool) -> Bool {
    driver.isWriteLockFree && !hasExcusedWait() && !(hasWrites && driver.holdsWrites(at: now()))
  }

  /// Whether a request waits for the right to append.
  var isLockAwaited: Bool { entries.contains { if case .writeLock = $0.wait { true } else { false } } }

  /// The callers with a write that waits for a quorum, and must not be overtaken.
  var heldCallers: Set<Fixed32> {
    Set(entries.lazy.filter { $0.wait == .quorum && $0.request.call.keepsOrder }.map(\.request.call.caller))
  }

  private var isQuorumAwaited: Bool { entries.contains { $0.wait == .quorum } }

  private func hasExcusedWait() -> Bool {
    guard node.application.programs?.isAwaited == true || node.holdsCallers || driver.hasLongWork else { return false }
    excusedTime = now()
    return true
  }

  /// Whether to retry a request that lacked blocks. Attempts are expensive, so none is made while the node fetches,
  /// except at the deadline: the node may be fetching only for other requests.
  private func mayHaveBlocks(_ request: Request) -> Bool {
    !driver.isFetching || now() >= request.start + timeoutMilliseconds
  }

  /// Whether a majority has confirmed the state, or the request should go on without that.
  private func isQuorumDecided(_ entry: Entry) -> Bool {
    guard let state = entry.request.call.state, !quorum.hasConfirmed(state) else { return true }
    let mayGiveUp = snapshot.prospect == .poor || state.continuesWithoutQuorum
    state.hasGivenUpOnQuorum =
      snapshot.prospect == .hopeless || mayGiveUp && now() >= entry.since + Self.shortTimeoutMilliseconds / 2
    return state.hasGivenUpOnQuorum
  }

  /// The same for a call with the consistency `current`, which never fails for lack of a majority.
  private func isConfirmedOrLate(_ entry: Entry) -> Bool {
    guard let state = entry.request.call.state, !quorum.hasConfirmed(state) else { return true }
    // The rows of a batch have waited together behind the first one.
    let start = entry.request.call.keepsOrder ? entry.request.start : entry.since
    state.hasGivenUpOnQuorum = snapshot.lacksMajority || now() >= start + quorum.patience
    return state.hasGivenUpOnQuorum
  }

  /// Whether a call should stop waiting for the signatures of a write.
  private func givesUpOnOutcome(_ entry: Entry) -> Bool {
    guard let state = entry.request.call.state else { return false }
    let isCurrent = entry.request.call.options.consistency == .current
    let limit = isCurrent ? max(Patience.signature, quorum.patience) : Self.shortTimeoutMilliseconds
    state.hasGivenUpOnOutcome = isStalled(entry, for: limit)
    if state.hasGivenUpOnOutcome, entry.wait != .signature(isStored: false) { awaited.giveUp(on: entry.request.call) }
    return state.hasGivenUpOnOutcome
  }

  /// Whether no signature is to be expected. Heartbeats take too long to reveal a link that only drops packets, so it is
  /// enough that nothing has been signed for some time.
  private func isStalled(_ entry: Entry, for milliseconds: UInt64) -> Bool {
    snapshot.lacksMajority || now() >= max(entry.since, progress.time) + milliseconds
  }

  /// Whether the signatures have arrived. An error wakes the call, too: its handler then reports it.
  private func isSigned(_ call: RegistryService.Call) -> Bool {
    let isSigned = try? node.base.reading {
      try RegistryMethod.waits(call.method)
        ? call.state?.confirmsWrites(at: node) : call.state?.isSigned(by: node)
    }
    return isSigned != false
  }
}

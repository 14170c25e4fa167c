import Autobase
import Corestore
import Hypercore
import Registry
import Synchronization

/// Runs the calls of a node in batches, whether they came by RPC, by HTTP or from Swift.
///
/// ``RegistryService`` makes one attempt at each call. A call whose ``Outcome`` is `suspended` stays in the ``WaitQueue``, while
/// the others are answered. Writes that wait for the lock or for blocks keep their order.
///
/// The scheduler has no sockets or timers. Its owner calls ``wake()`` after each step of the driver, and ``expire()`` at
/// ``nextDeadline``.
package final class RequestScheduler {
  package typealias Answer = Result<[UInt8], RegistryFailure>

  /// A call, with the means to answer it later.
  package final class Request {
    let call: RegistryService.Call
    /// When the call was submitted.
    let start: UInt64
    /// The call's place in the order of arrival.
    fileprivate let number: Int
    fileprivate let reply: (Answer) -> Void
    fileprivate let resubmit: () -> Void

    fileprivate init(
      _ call: RegistryService.Call, start: UInt64, number: Int, reply: @escaping (Answer) -> Void,
      resubmit: @escaping () -> Void
    ) {
      (self.call, self.start, self.number, self.reply, self.resubmit) = (call, start, number, reply, resubmit)
    }
  }

  /// Runs a step of the driver, and all that the owner does after one.
  package var runStep: (() -> Void) -> Void = { $0() }
  /// Traps unless it is called on the node's event loop. Each batch and each wake-up begins with it.
  package var assertOnThread: () -> Void = {}
  /// Called for each final answer.
  package var onAnswer: ((RegistryService.Call, Answer) -> Void)?
  /// Called after each group of answers.
  package var afterBatch: (() -> Void)?
  /// Called when ``nextDeadline`` has become earlier.
  package var onDeadline: (() -> Void)?
  package var nextDeadline: UInt64? { waits.nextDeadline }

  private let driver: NodeDriver
  private let service: RegistryService
  private let now: () -> UInt64
  private let waits: WaitQueue
  private var pending: PendingWrites?
  private var requestCount = 0
  /// The earliest time for the next note about accepted writes.
  private var listingTime: UInt64 = 0
  private let current = Mutex<(count: Int, start: UInt64)?>(nil)
  private var node: RegistryNode { driver.node }

  /// The limit for the total size of the replies in one batch, in bytes: they stay in memory until the callers read them.
  private static let replyByteCount = 512 << 10

  /// - Parameters:
  ///   - writeMilliseconds: how long writes wait for the store's lock.
  ///   - scale: shortens the time limit for blocks and signatures, in tests.
  ///   - now: the driver's clock.
  package init(
    _ driver: NodeDriver, _ service: RegistryService, writeMilliseconds: UInt64, scale: (UInt64) -> UInt64 = { $0 },
    now: @escaping () -> UInt64
  ) {
    (self.driver, self.service, self.now) = (driver, service, now)
    waits = WaitQueue(driver, service.awaited, writeMilliseconds: writeMilliseconds, now: now)
    waits.timeoutMilliseconds = scale(waits.timeoutMilliseconds)
    waits.onDeadline = { [unowned self] in onDeadline?() }
    (service.quorum, service.trashMilliseconds) = (waits.quorum, driver.settings.trashMilliseconds)
    service.heldCallers = { [weak waits] in waits?.heldCallers ?? [] }
    service.isShutOut = { [unowned driver] in driver.isShutOut }
    service.usesFeatureGate = true
    service.card = { [unowned driver] in driver.card(of: $0) }
  }

  /// Lets another thread wait for the disk, while this one works on the next writes.
  ///
  /// - Parameter execute: runs its argument on the event loop.
  package func writeAhead(execute: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void) {
    pending = PendingWrites(node, execute: execute) { [unowned self] batch in
      assertOnThread()
      for (request, result) in batch { reply(request, result) }
      afterBatch?()
    } tell: { [unowned self] in
      tellDriver($0.map { (true, $0) })
    }
  }

  /// The number of calls that wait for the lock, the disk, blocks, a quorum or signatures.
  package var waitingCount: Int { waits.count + (pending?.callCount ?? 0) }

  /// The batch that the node is working on. Can be read from any thread.
  package var batch: (count: Int, start: UInt64)? { current.withLock { $0 } }

  // MARK: Batches

  /// Makes the request for a call that has just arrived.
  ///
  /// - Parameters:
  ///   - reply: answers the caller.
  ///   - resubmit: called instead, to have the call submitted again after the caller has read earlier replies.
  package func request(
    _ call: RegistryService.Call, reply: @escaping (Answer) -> Void, resubmit: @escaping () -> Void
  ) -> Request {
    requestCount += 1
    return Request(call, start: now(), number: requestCount, reply: reply, resubmit: resubmit)
  }

  /// Runs calls as one batch, and returns the answers that are ready. Most are, and so need no ``Request``.
  ///
  /// - Parameter request: makes the request for the call at an index.
  /// - Returns: nil for the calls that are answered through their requests.
  package func answer(_ calls: [RegistryService.Call], request: (Int) -> Request) -> [Answer?] {
    assertOnThread()
    guard !calls.isEmpty else { return [] }
    if pending?.takes(calls) == true {
      answer(calls.indices.map(request))
      return calls.map { _ in nil }
    }
    defer { afterBatch?() }
    let (earlier, isReadingOnly) = beginBatch(calls)
    let outcomes = run(earlier.map(\.call) + calls, isReadingOnly)
    for (request, outcome) in zip(earlier, outcomes) { settle(request, outcome) }
    return outcomes[earlier.count...].enumerated().map { index, outcome in
      guard let result = finalAnswer(request(index), outcome) else { return nil }
      onAnswer?(calls[index], result)
      return result
    }
  }

  /// Runs requests as one batch.
  package func answer(_ requests: [Request]) {
    assertOnThread()
    defer { afterBatch?() }
    let (earlier, isReadingOnly) = beginBatch(requests.lazy.map(\.call))
    let all = (earlier + requests).sorted { $0.number < $1.number }
    guard !all.isEmpty else { return }
    guard !isReadingOnly, let pending, pending.takes(all.lazy.map(\.call)) else {
      for (request, outcome) in zip(all, run(all.map(\.call), isReadingOnly)) { settle(request, outcome) }
      return
    }
    let first = all.prefix(pending.halves(all.count) ? all.count / 2 : all.count)
    let outcomes = node.store.context.aheadOfDisk { attempt(first.map(\.call), false) }
    pending.add(
      zip(first, outcomes).compactMap { request, outcome in finalAnswer(request, outcome).map { (request, $0) } },
      of: outcomes)
    if first.count < all.count { answer(Array(all[first.count...])) }
  }

  /// Decides whether a batch may write, and takes the suspended writes that go ahead of its calls.
  private func beginBatch(_ calls: some Sequence<RegistryService.Call>) -> (earlier: [Request], isReadingOnly: Bool) {
    let hasWrites = calls.contains(where: \.writes) || waits.isLockAwaited
    guard waits.mayWrite(hasWrites: hasWrites) else { return ([], true) }
    guard hasWrites else { return ([], false) }
    driver.releaseWrites()
    return (waits.takeWrites().sorted { $0.number < $1.number }, false)
  }

  private func run(_ calls: [RegistryService.Call], _ isReadingOnly: Bool) -> [Outcome] {
    let outcomes = zip(calls, attempt(calls, isReadingOnly)).map { call, outcome in
      RegistryMethod.waits(call.method) ? onDisk(outcome) : outcome
    }
    tellDriver(zip(calls, outcomes).map { ($0.writes, $1) })
    return outcomes
  }

  private func attempt(_ calls: [RegistryService.Call], _ isReadingOnly: Bool) -> [Outcome] {
    current.withLock { $0 = (calls.count, now()) }
    defer { current.withLock { $0 = nil } }
    return node.store.context.turn {
      service.attempt(calls, isReadingOnly: isReadingOnly, replyByteCount: Self.replyByteCount)
    }
  }

  /// Syncs the store before a caller hears that its write is signed: the commit that stored the signatures may not have.
  private func onDisk(_ outcome: Outcome) -> Outcome {
    guard case .reply = outcome, node.store.waitsForDisk else { return outcome }
    do { try node.store.makeDurable() } catch { return Outcome(error) }
    return outcome
  }

  /// Tells the driver of new log entries to replicate, of blocks to fetch, and of whether the store works.
  private func tellDriver(_ outcomes: [(writes: Bool, outcome: Outcome)]) {
    var failure: RegistryFailure?
    // Reading may still work while the store fails. Only a commit shows that the store works again.
    var (hasWritten, lacksBlocks) = (false, false)
    for (writes, outcome) in outcomes {
      if writes, outcome.isStored { hasWritten = true }
      if case .suspended(.blocks) = outcome { lacksBlocks = true }
      if case .failed(let error) = outcome, case .store = error { failure = error }
    }
    if failure != nil || hasWritten { driver.callsWrote(failure) }
    if hasWritten || lacksBlocks { runStep { driver.committed(at: now()) } }
  }

  // MARK: Answers

  private func settle(_ request: Request, _ outcome: Outcome) {
    if let result = finalAnswer(request, outcome) { reply(request, result) }
  }

  /// The answer that an outcome leads to; nil if the request was suspended or resubmitted.
  private func finalAnswer(_ request: @autoclosure () -> Request, _ outcome: Outcome) -> Answer? {
    if case .failed(let failure) = outcome { return .failure(node.advising(failure)) }
    guard case .suspended(let wait) = outcome else { return outcome.result }
    let request = request()
    return waits.add(request, wait).flatMap { finalAnswer(request, after: $0) }
  }

  private func finalAnswer(_ request: Request, after action: WaitQueue.Action) -> Answer? {
    if action == .succeed { return .success([]) }
    guard case .fail(let failure) = action else {
      request.resubmit()
      return nil
    }
    if case .store = failure { driver.callsWrote(failure) }
    return .failure(failure)
  }

  private func reply(_ request: Request, _ result: Answer) {
    onAnswer?(request.call, result)
    request.reply(result)
  }

  // MARK: Suspended requests

  /// Continues the requests whose wait is over, and fails those that may not wait any longer.
  package func wake() {
    assertOnThread()
    resume(waits.takeFinished())
    listAcceptedWrites()
  }

  /// The callers of one partition give up one after the other, so a note collects those of some time.
  private func listAcceptedWrites() {
    guard service.awaited.hasUnlisted, now() >= listingTime, node.base.isWritable,
      node.decision(for: .housekeeping) == .append, waits.mayWrite(hasWrites: false)
    else { return }
    listingTime = now() + 100
    // After a failure, the writes stay unlisted until a later step. The next caller's write reports a store that fails.
    guard (try? service.awaited.list()) != nil else { return }
    runStep { driver.committed(at: now()) }
  }

  package func expire() {
    waits.expire()
    wake()
  }

  /// Answers the requests that wait for other nodes, so that their callers fail over. A stopping node gets no more votes.
  package func beginShutdown() {
    waits.beginShutdown()
    wake()
  }

  /// Fails the requests that still wait when the connections have drained.
  package func close() { resume(waits.takeAll()) }

  private func resume(_ finished: [(request: Request, action: WaitQueue.Action)]) {
    guard !finished.isEmpty else { return }
    for (request, action) in finished where action != .run {
      if let result = finalAnswer(request, after: action) { reply(request, result) }
    }
    let woken = finished.filter { $0.action == .run }.map(\.request)
    if woken.isEmpty { afterBatch?() } else { answer(woken) }
  }
}

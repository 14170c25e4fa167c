import Autobase
import Corestore
import Hypercore
import Registry
import Synchronization

/// Answers the calls of a running node, either at once or after what they need has arrived.
///
/// While another process writes to the store, or another indexer has its turn, calls that write wait, and all others are answered. A call that needs
/// missing blocks of the view waits until they have arrived, `wait-signed` until the indexers have signed, and a fresh
/// read until a majority has answered. Writes
/// keep their order, whatever they wait for.
///
/// It does no I/O. Its owner calls ``look()`` after each step of the driver, and ``expire()`` at ``nextDeadline``, all on
/// the thread of the node.
package final class RequestScheduler {
  package typealias Answer = Result<[UInt8], RegistryFailure>

  /// A call that is not answered at once, whatever it came over.
  package struct LateCall {
    let call: RegistryService.Call
    let reply: (Answer) -> Void
    let postpone: () -> Void
    let start: UInt64
    /// Its place in the order of arrival.
    let number: Int
  }

  /// Runs a step of the driver, and all that the owner does after one.
  package var turn: (() -> Void) -> Void = { $0() }
  /// Called for each final answer, and after each group of them.
  package var onAnswer: ((RegistryService.Call, Answer) -> Void)?
  package var afterBatch: (() -> Void)?
  package var onDeadline: (() -> Void)?
  package private(set) var nextDeadline: UInt64?
  /// How long calls wait for blocks and for signatures.
  package var patienceMilliseconds: UInt64 = 30_000
  /// How long they wait for a majority to confirm the state. Callers give up after ten seconds, and should hear the reason.
  private static let majorityMilliseconds: UInt64 = 5_000
  /// How long they wait for changes, for the same reason.
  private static let watchMilliseconds: UInt64 = 5_000

  private let driver: NodeDriver
  private let service: RegistryService
  private let now: () -> UInt64
  /// How long calls that write wait for other processes that are writing.
  private let writeMilliseconds: UInt64
  private var node: RegistryNode { driver.node }
  /// Calls that wait until the node may write, in the order in which they arrived.
  private var writing: [LateCall] = []
  private var fetching: [LateCall] = []
  /// Each with its answer if the signatures do not come.
  private var signing: [(late: LateCall, failure: RegistryFailure)] = []
  /// Each with the time at which it began to wait for a majority.
  private var confirming: [(late: LateCall, since: UInt64)] = []
  /// Calls that wait for signed changes.
  private var watching: [LateCall] = []
  private let majority: QuorumRead
  /// When to ask the majority again. An indexer may have had no connection, or no answer yet.
  private var questionTime: UInt64 = 0
  /// When writes last waited for a program, which has a time limit of its own.
  private var programTime: UInt64 = 0
  private var pending: PendingWrites?
  private var lateCount = 0
  /// Whether the node is stopping. It then hears no more votes.
  private var isStopping = false
  private var isRetrying = false
  private let current = Mutex<(count: Int, start: UInt64)?>(nil)

  /// The limit for the total size of the replies in one batch, in bytes: they stay in memory until the callers read
  /// them.
  private static let replyByteCount = 512 << 10
  /// How often to check whether another process is still writing.
  private static let turnMilliseconds: UInt64 = 5
  private static let questionMilliseconds: UInt64 = 100

  /// - Parameter now: the driver's clock.
  package init(_ driver: NodeDriver, _ service: RegistryService, writeMilliseconds: UInt64, now: @escaping () -> UInt64)
  {
    (self.driver, self.service, self.writeMilliseconds, self.now) = (driver, service, writeMilliseconds, now)
    majority = QuorumRead(driver, now: now)
    (service.majority, service.trashMilliseconds) = (majority, driver.settings.trashMilliseconds)
    service.isShutOut = { [unowned driver] in driver.isShutOut }
    driver.onAnswer = { [weak self] in self?.setAlarm(after: 0) }
    service.membersInDoubt = { [unowned driver] in try driver.membersInDoubt(about: $0) }
    service.card = { [unowned driver] in driver.card(of: $0) }
  }

  /// Lets another thread wait for the disk, while this one works on the next writes.
  ///
  /// - Parameter execute: runs its argument on the thread of the node.
  package func writeAhead(execute: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void) {
    pending = PendingWrites(node, execute: execute) { [unowned self] batch in
      for (late, result) in batch { reply(late, result) }
      afterBatch?()
    } tell: { [unowned self] in
      tellDriver($0.map { (true, $0) })
    }
  }

  /// - Parameters:
  ///   - reply: answers the caller.
  ///   - postpone: called instead, to have the call made again after the caller has read earlier replies.
  package func late(
    _ call: RegistryService.Call, reply: @escaping (Answer) -> Void, postpone: @escaping () -> Void
  ) -> LateCall {
    lateCount += 1
    return LateCall(call: call, reply: reply, postpone: postpone, start: now(), number: lateCount)
  }

  /// Answers at once what need not wait.
  ///
  /// - Parameter late: makes the ``late(_:reply:postpone:)`` form of the call at an index, which few of them need.
  /// - Returns: nil for the calls that are answered later.
  package func answer(_ calls: [RegistryService.Call], late: (Int) -> LateCall) -> [Answer?] {
    guard !calls.isEmpty else { return [] }
    if pending?.takes(calls) == true {
      answer(calls.indices.map(late))
      return calls.map { _ in nil }
    }
    let isReadingOnly = mustWait(calls)
    defer { afterBatch?() }
    let earlier = isReadingOnly ? [] : takeWrites(before: calls)
    let results = ask(earlier.map(\.call) + calls, isReadingOnly)
    for (late, result) in zip(earlier, results) { settle(late, result) }
    return results[earlier.count...].enumerated().map { index, result in
      if case .failure = result, postpone(late(index), result) { return nil }
      onAnswer?(calls[index], result)
      return result
    }
  }

  /// Answers calls in one batch, each by its own function.
  package func answer(_ calls: [LateCall], isHalf: Bool = false) {
    defer { afterBatch?() }
    let isReadingOnly = mustWait(calls.lazy.map(\.call))
    let all = (isReadingOnly ? [] : takeWrites(before: calls.map(\.call))) + calls
    guard !all.isEmpty else { return }
    if !isReadingOnly, let pending, pending.takes(all.lazy.map(\.call)) {
      if pending.halves(all.count), !isHalf {
        for half in [all[..<(all.count / 2)], all[(all.count / 2)...]] { answer(Array(half), isHalf: true) }
        return
      }
      let results = node.store.context.aheadOfDisk { respond(to: all.map(\.call), false) }
      return pending.add(zip(all, results).filter { !postpone($0, $1) }, of: results)
    }
    for (late, result) in zip(all, ask(all.map(\.call), isReadingOnly)) { settle(late, result) }
  }

  /// Whether those of the calls that write, and the writes that wait already, cannot be answered now.
  private func mustWait(_ calls: some Sequence<RegistryService.Call>) -> Bool {
    !driver.isOurTurn || awaitsProgram()
      || (!writing.isEmpty || calls.contains(where: \.writes)) && driver.holdsWrites(at: now())
  }

  private func awaitsProgram() -> Bool {
    guard node.application.programs?.isAwaited == true else { return false }
    programTime = now()
    return true
  }

  /// The writes that have waited, oldest first. They go ahead of new ones, or an old value would replace a newer one.
  private func takeWrites(before calls: [RegistryService.Call]) -> [LateCall] {
    // An attempt is expensive while blocks are missing.
    guard !fetching.isEmpty, !writing.isEmpty || calls.contains(where: \.writes) else { return take(&writing) }
    defer { fetching.removeAll(where: \.call.writes) }
    return (fetching.filter(\.call.writes) + take(&writing)).sorted { $0.number < $1.number }
  }

  private func ask(_ calls: [RegistryService.Call], _ isReadingOnly: Bool) -> [Answer] {
    let results = zip(calls, respond(to: calls, isReadingOnly)).map { call, result in
      RegistryMethod.waits(call.method) ? onDisk(result) : result
    }
    tellDriver(zip(calls, results).map { ($0.writes, $1) })
    return results
  }

  private func respond(to calls: [RegistryService.Call], _ isReadingOnly: Bool) -> [Answer] {
    current.withLock { $0 = (calls.count, now()) }
    defer { current.withLock { $0 = nil } }
    return node.store.context.turn {
      service.respond(to: calls, isReadingOnly: isReadingOnly, replyByteCount: Self.replyByteCount)
    }
  }

  /// The commit that has stored the signatures of the quorum may not have waited for the disk.
  private func onDisk(_ result: Answer) -> Answer {
    guard case .success = result, node.store.waitsForDisk else { return result }
    return Result { try node.store.makeDurable() }.mapError { RegistryFailure($0) }.flatMap { result }
  }

  private func tellDriver(_ results: [(writes: Bool, result: Answer)]) {
    var failure: RegistryFailure?
    // Reading may still work while the store fails. Only a commit shows that the store works again.
    var hasWritten = false
    var isCatchingUp = false
    for (writes, result) in results {
      switch result {
      case .success: hasWritten = hasWritten || writes
      case .failure(let error):
        if case .store = error { failure = error }
        if case .missingBlock = error { isCatchingUp = true }
        if writes, error == .notSigned { hasWritten = true }
      }
    }
    if failure != nil || hasWritten { driver.callsWrote(failure) }
    if hasWritten || isCatchingUp { turn { driver.committed(at: now()) } }
  }

  private func take<Call>(_ calls: inout [Call]) -> [Call] {
    defer { calls = [] }
    return calls
  }

  // MARK: Waiting

  /// Number of calls that wait for another process, for the disk, for blocks or for signatures.
  package var waitingCount: Int {
    writing.count + fetching.count + signing.count + confirming.count + (pending?.callCount ?? 0)
  }

  /// The batch that the node is working on. Can be read from any thread.
  package var batch: (count: Int, start: UInt64)? { current.withLock { $0 } }

  package func look() {
    // Another stage or indexer may have just ended its turn.
    if !writing.isEmpty { answer([LateCall]()) }
    retryFetching()
    answerSigned()
    answerConfirmed()
    answerWatching()
  }

  private func hasTime(_ late: LateCall) -> Bool { late.start + patienceMilliseconds > now() }

  private func settle(_ late: LateCall, _ result: Answer) {
    if !postpone(late, result) { reply(late, result) }
  }

  private func reply(_ late: LateCall, _ result: Answer) {
    onAnswer?(late.call, result)
    late.reply(result)
  }

  /// Keeps a call for later if it can still succeed. Returns false if the call must be answered now.
  private func postpone(_ late: LateCall, _ result: Answer) -> Bool {
    switch result {
    case .failure(.busy):
      writing.append(late)
      setAlarm(after: Self.turnMilliseconds)
    case .failure(.repliesAreLarge): late.postpone()
    case .failure(.missingBlock) where hasTime(late): fetching.append(late)
    case .failure(let failure) where (failure == .notSigned || failure == .unjudged) && hasTime(late) && !isStopping:
      signing.append((late, failure))
    case .failure(.unconfirmed) where !isStopping:
      confirming.append((late, now()))
      setAlarm(after: 0)
    case .failure(.noNews) where !isStopping:
      watching.append(late)
      setAlarm(after: Self.watchMilliseconds)
    default: return false
    }
    return true
  }

  private func setAlarm(after milliseconds: UInt64) {
    nextDeadline = min(nextDeadline ?? .max, now() + milliseconds)
    onDeadline?()
  }

  /// Repeats waiting calls that write once no other process is writing, and fails those that have waited too long.
  package func expire() {
    nextDeadline = nil
    _ = awaitsProgram()
    let end = writing.firstIndex { max($0.start, programTime) + writeMilliseconds > now() } ?? writing.count
    if end > 0 {
      let expired = writing[..<end]
      writing.removeFirst(end)
      let path = ((node.store.context.storage as? SQLiteStorage)?.directory ?? ".") + "/" + SQLiteStorage.fileName
      let failure = RegistryFailure(StoreError.busy(path: path, timeoutMilliseconds: Int(writeMilliseconds)))
      driver.callsWrote(failure)
      for late in expired { reply(late, .failure(failure)) }
    }
    answer([LateCall]())
    if !writing.isEmpty { setAlarm(after: Self.turnMilliseconds) }
    answerWatching()
    if let start = watching.map(\.start).min() {
      setAlarm(after: Self.watchMilliseconds - min(Self.watchMilliseconds, now() - start))
    }
    guard !confirming.isEmpty else { return }
    if majority.isDue || now() >= questionTime {
      questionTime = now() + Self.questionMilliseconds
      majority.ask()
    }
    answerConfirmed()
    if !confirming.isEmpty { setAlarm(after: questionTime - min(questionTime, now())) }
  }

  private func answerConfirmed() {
    guard !confirming.isEmpty else { return }
    majority.look()
    let prospect = majority.prospect
    var confirmed: [LateCall] = []
    for (late, since) in take(&confirming) {
      let mayGiveUp = prospect == .poor || late.call.progress?.outlastsNoMajority == true
      if late.call.progress.map(majority.hasConfirmed) == true {
        confirmed.append(late)
      } else if prospect == .hopeless || mayGiveUp && since + Self.majorityMilliseconds / 2 <= now() {
        late.call.progress?.hasGivenUpAsking = true
        confirmed.append(late)
      } else if since + Self.majorityMilliseconds > now() {
        confirming.append((late, since))
      } else {
        reply(late, .failure(.unconfirmed))
      }
    }
    if !confirmed.isEmpty { answer(confirmed) }
  }

  private func answerWatching() {
    guard !watching.isEmpty else { return }
    let length = try? node.base.view(RegistryView.name).signedLength
    for late in take(&watching) {
      let waits = late.call.progress?.knownLength == length && late.start + Self.watchMilliseconds > now()
      if waits { watching.append(late) } else { late.postpone() }
    }
  }

  private func retryFetching() {
    guard let first = fetching.first, !isRetrying else { return }
    // An attempt is expensive, and cannot succeed before the blocks have arrived.
    guard !driver.isFetching || !hasTime(first) else { return }
    isRetrying = true
    defer { isRetrying = false }
    let calls = (take(&fetching) + take(&writing)).sorted { $0.number < $1.number }
    answer(calls)
  }

  /// Sends those who wait for signatures to other nodes.
  package func stopWaiting() {
    isStopping = true
    for (late, failure) in take(&signing) {
      // Another node would answer for the write that the other run has in the same place.
      let isLost = node.isRefusedClone && RegistryMethod.waits(late.call.method)
      reply(late, .failure(isLost ? .twoHistories : failure))
    }
    for (late, _) in take(&confirming) { reply(late, .failure(.stopping)) }
    for late in take(&watching) { reply(late, .failure(.stopping)) }
  }

  /// Fails the calls that still wait at the very end. None of them has written anything.
  package func close() {
    for late in take(&writing) + take(&fetching) { reply(late, .failure(.stopping)) }
  }

  private func answerSigned() {
    for (late, failure) in take(&signing) {
      let (progress, isAboutWrites) = (late.call.progress, RegistryMethod.waits(late.call.method))
      switch try? node.base.reading({
        try isAboutWrites ? progress?.confirmsWrites(at: node) : progress?.isSigned(by: node)
      }) {
      case true where late.call.method == RegistryMethod.waitSigned: reply(late, onDisk(.success([])))
      case false where hasTime(late) && !late.call.isAbandoned(): signing.append((late, failure))
      case false: reply(late, .failure(failure))
      // The call itself finds out what is wrong, or what became of a write.
      default: late.postpone()
      }
    }
  }
}

import Autobase
import Corestore
import Hypercore
import ProtomuxRPC
import RegistryCalls
import RegistryHTTP
import RegistryNode
import Synchronization
import ToolKit
import Transport

/// The calls that the registry answers, either at once or after what they need has arrived.
///
/// While another process writes to the store, or another indexer has its turn, calls that write wait, and all others are answered. A call that needs
/// missing blocks of the view waits until they have arrived, and `wait-signed` until the indexers have signed. Writes
/// keep their order, whatever they wait for.
///
/// Use it only on the event loop, except where a comment says otherwise.
final class NodeCalls: @unchecked Sendable {
  let host: NodeHost
  private let log: WriteLog?
  /// Calls that wait until the node may write, in the order in which they arrived.
  private var writing: [LateCall] = []
  private var fetching: [LateCall] = []
  private var signing: [LateCall] = []
  private var pending: PendingWrites?
  /// Whether the node is stopping. It then hears no more votes.
  private var isStopping = false
  private var isRetrying = false
  private var alarm: Alarm?
  /// Called when the state of the node may have changed.
  var onTurn: (() -> Void)?
  /// How many calls were answered, by method and result; nil to count none.
  var counts: [NodeFigures.CallKind: UInt64]?
  /// The batch that the registry is working on. Can be read from any thread.
  private let current = Mutex<Batch?>(nil)

  /// A call that is not answered at once, whatever it came over. Both functions are called on the event loop, once for
  /// each time the call is made.
  struct LateCall {
    let call: RegistryService.Call
    /// Answers the caller.
    let reply: (Result<[UInt8], RegistryFailure>) -> Void
    /// Asks to make the call again after the caller has read earlier replies.
    let postpone: () -> Void
    let start = ContinuousClock.now
  }

  private struct Batch {
    let count: Int
    let start = ContinuousClock.now
  }

  /// The limit for the total size of the replies in one batch, in bytes: they stay in memory until the callers read
  /// them.
  private static let replyByteCount = 512 << 10
  private static let patience = Duration.milliseconds(TimeScale.scaled(30_000))
  /// How often to check whether another process is still writing.
  private static let turnMilliseconds: UInt64 = 5

  init(_ host: NodeHost, _ log: WriteLog?) {
    (self.host, self.log) = (host, log)
    host.service.notesNames = log != nil
  }

  /// Starts the service. Call this before the first connection.
  func start(on loop: TransportLoop) {
    alarm = Alarm(on: loop) { [unowned self] _ in retryWriting() }
    pending = PendingWrites(host, on: loop) { [unowned self] batch in
      for (late, result) in batch { reply(late, result) }
      log?.flush()
    }
    host.onTurn = { [unowned self] in
      // Another stage or indexer may have just ended its turn.
      if !writing.isEmpty { answer([LateCall]()) }
      retryFetching()
      answerSigned()
      onTurn?()
    }
    host.start(on: loop)
  }

  func answer(_ calls: [RPCCall]) -> [RPCOutcome] {
    guard !calls.isEmpty else { return [] }
    let asked = calls.map { RegistryService.Call($0) }
    if pending?.takes(asked) == true {
      answer(zip(calls, asked).map { LateCall($0, $1) })
      return calls.map { _ in .deferred }
    }
    let isReadingOnly = mustWait(asked)
    defer { log?.flush() }
    let earlier = isReadingOnly ? [] : takeWrites(before: asked)
    let results = ask(earlier.map(\.call) + asked, isReadingOnly)
    for (late, result) in zip(earlier, results) { settle(late, result) }
    return zip(zip(calls, asked), results[earlier.count...]).map { call, result in
      if case .failure = result, postpone(LateCall(call.0, call.1), result) { return .deferred }
      count(call.1, result)
      switch result {
      case .success(let value): return .value(value)
      case .failure(let failure): return .failure(RPCError(failure))
      }
    }
  }

  /// Answers calls that came over another protocol, in one batch like those above.
  func answer(_ calls: [LateCall], isHalf: Bool = false) {
    defer { log?.flush() }
    let isReadingOnly = mustWait(calls.lazy.map(\.call))
    let all = (isReadingOnly ? [] : takeWrites(before: calls.map(\.call))) + calls
    guard !all.isEmpty else { return }
    if !isReadingOnly, let pending, pending.takes(all.lazy.map(\.call)) {
      if pending.halves(all.count), !isHalf {
        for half in [all[..<(all.count / 2)], all[(all.count / 2)...]] { answer(Array(half), isHalf: true) }
        return
      }
      let results = host.node.store.context.aheadOfDisk { respond(to: all.map(\.call), false) }
      return pending.add(zip(all, results).filter { !postpone($0, $1) }, of: results)
    }
    for (late, result) in zip(all, ask(all.map(\.call), isReadingOnly)) { settle(late, result) }
  }

  /// Whether those of the calls that write, and the writes that wait already, cannot be answered now.
  private func mustWait(_ calls: some Sequence<RegistryService.Call>) -> Bool {
    host.isWrittenByOthers
      || (!writing.isEmpty || calls.contains(where: \.writes)) && host.driver.holdsWrites(at: TransportLoop.now)
  }

  /// The writes that have waited, oldest first. They go ahead of new ones, or an old value would replace a newer one.
  private func takeWrites(before calls: [RegistryService.Call]) -> [LateCall] {
    // An attempt is expensive while blocks are missing.
    guard !fetching.isEmpty, !writing.isEmpty || calls.contains(where: \.writes) else { return take(&writing) }
    defer { fetching.removeAll(where: \.call.writes) }
    return (fetching.filter(\.call.writes) + take(&writing)).sorted { $0.start < $1.start }
  }

  private func ask(_ calls: [RegistryService.Call], _ isReadingOnly: Bool) -> [Result<[UInt8], RegistryFailure>] {
    let results = zip(calls, respond(to: calls, isReadingOnly)).map { call, result in
      call.method == RegistryMethod.waitSigned || call.method == "outcome" ? onDisk(result) : result
    }
    host.answered(zip(calls, results).map { ($0.writes, $1) })
    return results
  }

  private func respond(to calls: [RegistryService.Call], _ isReadingOnly: Bool) -> [Result<[UInt8], RegistryFailure>] {
    current.withLock { $0 = Batch(count: calls.count) }
    defer { current.withLock { $0 = nil } }
    return host.node.store.context.turn {
      host.service.respond(to: calls, isReadingOnly: isReadingOnly, replyByteCount: Self.replyByteCount)
    }
  }

  /// The commit that has stored the signatures of the quorum may not have waited for the disk.
  private func onDisk(_ result: Result<[UInt8], RegistryFailure>) -> Result<[UInt8], RegistryFailure> {
    guard case .success = result, host.node.store.waitsForDisk else { return result }
    return Result { try host.node.store.makeDurable() }.mapError { RegistryFailure($0) }.flatMap { result }
  }

  private func count(_ call: RegistryService.Call, _ result: Result<[UInt8], RegistryFailure>) {
    if let log, call.writes, let notes = call.progress {
      switch result {
      case .success where notes.isTrial, .failure(.unknownMethod): break
      case .success: log.add(call.caller, notes.operation ?? call.method, names: notes.names, result: "OK")
      case .failure(let failure):
        log.add(call.caller, notes.operation ?? call.method, names: notes.names, result: failure.code)
      }
    }
    guard counts != nil else { return }
    let kind: NodeFigures.CallKind =
      switch result {
      case .success: .init(method: call.method, code: "OK")
      // Anybody can make up names, and each label would stay for ever.
      case .failure(let failure):
        .init(method: failure == .unknownMethod(call.method) ? "unknown" : call.method, code: failure.code)
      }
    counts?[kind, default: 0] += 1
  }

  private func take(_ calls: inout [LateCall]) -> [LateCall] {
    defer { calls = [] }
    return calls
  }

  // MARK: Waiting

  /// Number of calls that wait for another process, for the disk, for blocks or for signatures.
  var waitingCount: Int { writing.count + fetching.count + signing.count + (pending?.callCount ?? 0) }

  /// How long the event loop has been busy with a batch of calls, if that is more than 100 ms. Can be read from any
  /// thread.
  var delay: (callCount: Int, time: Duration)? {
    guard let batch = current.withLock({ $0 }) else { return nil }
    let time = ContinuousClock.now - batch.start
    return time > .milliseconds(100) ? (batch.count, time) : nil
  }

  private func settle(_ late: LateCall, _ result: Result<[UInt8], RegistryFailure>) {
    if !postpone(late, result) { reply(late, result) }
  }

  private func reply(_ late: LateCall, _ result: Result<[UInt8], RegistryFailure>) {
    count(late.call, result)
    late.reply(result)
  }

  /// Keeps a call for later if it can still succeed. Returns false if the call must be answered now.
  private func postpone(_ late: LateCall, _ result: Result<[UInt8], RegistryFailure>) -> Bool {
    switch result {
    case .failure(.busy):
      writing.append(late)
      setAlarm()
    case .failure(.repliesAreLarge): late.postpone()
    case .failure(.missingBlock) where late.start + Self.patience > .now: fetching.append(late)
    case .failure(.notSigned) where late.start + Self.patience > .now && !isStopping: signing.append(late)
    default: return false
    }
    return true
  }

  private func setAlarm() { alarm?.set(TransportLoop.now + Self.turnMilliseconds) }

  /// Repeats waiting calls that write once no other process is writing, and fails those that have waited too long.
  private func retryWriting() {
    let limit = host.patience
    let end = writing.firstIndex { $0.start + limit > .now } ?? writing.count
    if end > 0 {
      let expired = writing[..<end]
      writing.removeFirst(end)
      let failure = host.givesUp(after: limit)
      for late in expired { reply(late, .failure(failure)) }
    }
    answer([LateCall]())
    if !writing.isEmpty { setAlarm() }
  }

  private func retryFetching() {
    guard let first = fetching.first, !isRetrying else { return }
    // An attempt is expensive, and cannot succeed before the blocks have arrived.
    guard !host.driver.isFetching || first.start + Self.patience <= .now else { return }
    isRetrying = true
    defer { isRetrying = false }
    let calls = (take(&fetching) + take(&writing)).sorted { $0.start < $1.start }
    answer(calls)
  }

  /// Sends those who wait for signatures to other nodes.
  func stopWaiting() {
    isStopping = true
    for late in take(&signing) { reply(late, .failure(.notSigned)) }
  }

  private func answerSigned() {
    for late in take(&signing) {
      switch try? host.node.base.reading({ try late.call.progress?.isSigned(by: host.node) }) {
      case true where late.call.method == RegistryMethod.waitSigned: reply(late, onDisk(.success([])))
      case false where late.start + Self.patience > .now && !late.call.isAbandoned(): signing.append(late)
      case false: reply(late, .failure(.notSigned))
      // The call itself finds out what is wrong, or what became of a write.
      default: late.postpone()
      }
    }
  }
}

extension NodeCalls.LateCall {
  fileprivate init(_ call: RPCCall, _ asked: RegistryService.Call) {
    var again = call
    again.progress = asked.progress
    self.init(call: asked, reply: { call.reply($0.mapError { RPCError($0) }) }, postpone: { again.postpone() })
  }
}

extension RegistryService.Call {
  fileprivate init(_ call: RPCCall) {
    self.init(
      caller: call.peer.publicKey, isLocal: call.comesFromThisMachine, method: call.request.method,
      value: call.request.value)
    isAbandoned = { call.isAbandoned }
    progress = call.progress as? CallProgress ?? CallProgress()
  }
}

extension RPCError {
  /// The error that the caller gets.
  fileprivate init(_ failure: RegistryFailure) {
    self =
      switch failure {
      case .unknownMethod(let method): .unknownMethod(method)
      case .undecodable: .undecodable(Cause("\(failure)", code: failure.code))
      default: .requestFailed(Cause("\(failure)", code: failure.code))
      }
  }
}

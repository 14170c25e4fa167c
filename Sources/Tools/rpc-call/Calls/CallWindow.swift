import ProtomuxRPC
import RegistryCalls
import RegistryClient

/// The calls in progress. They are sent in order, answered in any order, and taken out in order.
struct CallWindow {
  private enum State {
    case open
    /// The call is one of the ``StoredWrites`` or ``PendingOutcomes``, and waits for signatures.
    case stored
    /// The server has answered with an error after which the call is sent again on the next connection.
    case awaitingRetry(RPCError)
    case answered(Result<[UInt8], RPCError>)
  }

  private struct Slot {
    var request: CallRequest
    /// When the call times out, including all attempts.
    let deadline: UInt64
    var state = State.open
    /// The answer of an earlier server that has stored the write.
    var storedError: RPCError?
    /// Whether the call is a write that an earlier server has received, without telling its outcome.
    var hasUnansweredAttempt = false

    var isOpen: Bool { if case .open = state { true } else { false } }
    var result: Result<[UInt8], RPCError>? { if case .answered(let result) = state { result } else { nil } }
  }

  private var slots: [Slot] = []
  /// The number of the first slot.
  private var first = 0
  /// The number of the next call to send.
  private var nextToSend = 0
  /// The number after the last call that was ever sent.
  private var sentEnd = 0
  /// The same before the present connection.
  private var earlierSentEnd = 0
  /// The number after the last call that a server has accepted.
  private var acceptedEnd = 0
  /// The number after the last call that must not be made twice.
  private var unrepeatableEnd = 0
  private(set) var unansweredCount = 0
  /// Total size of the requests and replies in the window, in bytes.
  private(set) var byteCount = 0

  var count: Int { slots.count }
  var firstRequest: CallRequest? { slots.first?.request }
  var areAllRepeatable: Bool { unrepeatableEnd <= first }
  var hasUnsent: Bool { slots.dropFirst(nextToSend - first).contains(where: \.isOpen) }
  var hasUnanswered: Bool { unansweredCount > 0 }
  var deadline: UInt64? { hasUnanswered ? slots.first { $0.result == nil }?.deadline : nil }

  /// The request of a call that is in the window.
  subscript(number: Int) -> CallRequest {
    get { slots[number - first].request }
    set { slots[number - first].request = newValue }
  }

  /// Whether a call waits for its reply.
  func isOpen(_ number: Int) -> Bool { slots.indices.contains(number - first) && slots[number - first].isOpen }

  func isRepeatable(_ number: Int) -> Bool { !slots.indices.contains(number - first) || self[number].isRepeatable }

  /// Adds a call. An invalid request keeps its place in the order but is never sent.
  mutating func admit(_ request: CallRequest, deadline: UInt64) {
    guard request.problem == nil else {
      return slots.append(Slot(request: request, deadline: deadline, state: .answered(.success([]))))
    }
    slots.append(Slot(request: request, deadline: deadline))
    if !request.isRepeatable { unrepeatableEnd = first + slots.count }
    unansweredCount += 1
    byteCount += request.body.count
  }

  /// Calls that are sent together.
  struct Batch {
    var numbers: [Int] = []
    var bodies: [[UInt8]] = []
    var options: [CallOptions] = []
    var deadline = UInt64.max
    var isRepeatable = true
    /// The number after the last call that was looked at.
    let end: Int
  }

  /// All unanswered calls that were not sent on this connection yet.
  var unsent: Batch {
    var batch = Batch(end: first + slots.count)
    for (number, slot) in zip(nextToSend..., slots.dropFirst(nextToSend - first)) where slot.isOpen {
      batch.numbers.append(number)
      batch.bodies.append(slot.request.body)
      batch.options.append(slot.request.options)
      batch.deadline = min(batch.deadline, slot.deadline)
      batch.isRepeatable = batch.isRepeatable && slot.request.isRepeatable
    }
    return batch
  }

  mutating func sent(_ batch: Batch) {
    nextToSend = max(nextToSend, batch.end)
    sentEnd = max(sentEnd, nextToSend)
  }

  /// Forgets what was sent on this connection, whose server has taken none of it.
  mutating func unsend() { (nextToSend, sentEnd) = (first, earlierSentEnd) }

  /// The calls that were sent on this connection and have no answer. The server may have carried them out, or may yet.
  var inDoubt: [Int] { (first..<nextToSend).filter { slots[$0 - first].isOpen } }

  /// Whether the oldest call without an answer only waits for signatures.
  var waitsForSignatures: Bool {
    if case .stored? = slots.first(where: { $0.result == nil })?.state { true } else { false }
  }

  mutating func accepted(_ number: Int) { acceptedEnd = max(acceptedEnd, number + 1) }

  /// Keeps a failed call for the next ``rewind(marksRepeats:)``. It is no longer in doubt.
  mutating func scheduleRetry(_ number: Int, after error: RPCError) {
    slots[number - first].state = .awaitingRetry(error)
    if RetryPolicy.Failure(error).mayHaveBeenApplied { slots[number - first].storedError = error }
  }

  /// Fails the calls that wait for a retry, each with its server's error.
  ///
  /// - Parameter onlyOvertaken: only calls whose retry would break the order, since a later one has been accepted.
  mutating func cancelRetries(onlyOvertaken: Bool = false) {
    for (number, slot) in zip(first..., slots) where !onlyOvertaken || number < acceptedEnd {
      if case .awaitingRetry(let error) = slot.state { _ = answer(number, .failure(error)) }
    }
  }

  /// After a connection has ended, all unanswered calls must be sent again.
  ///
  /// - Parameter marksRepeats: whether it matters that those in doubt may be carried out twice.
  mutating func rewind(marksRepeats: Bool = false) {
    if marksRepeats { for number in inDoubt { self[number].isRepeated = true } }
    for index in slots.indices { if case .awaitingRetry = slots[index].state { slots[index].state = .open } }
    (nextToSend, earlierSentEnd) = (first, sentEnd)
  }

  /// Notes that the writes in doubt get no answer from their server, before they are sent to the next one.
  mutating func markUnanswered() { for number in inDoubt { slots[number - first].hasUnansweredAttempt = true } }

  /// Marks a write as stored, so that it is not sent again while it waits for signatures.
  mutating func store(_ number: Int) { slots[number - first].state = .stored }

  /// Has a stored write sent again after the next ``rewind(marksRepeats:)``.
  mutating func reopen(_ number: Int) {
    (slots[number - first].state, self[number].ticket, self[number].expectsRefusal) = (.open, nil, false)
  }

  /// Stores an answer. Returns false when the call has one already.
  mutating func answer(_ number: Int, _ result: Result<[UInt8], RPCError>) -> Bool {
    guard number >= first, number < first + slots.count, slots[number - first].result == nil else { return false }
    let storedError = slots[number - first].storedError
    let result =
      slots[number - first].hasUnansweredAttempt ? result.mapError(RetryPolicy.notingUnansweredAttempt) : result
    slots[number - first].state = .answered(
      result.mapError { RetryPolicy.Failure($0).concernsOnlyServer ? storedError ?? $0 : $0 })
    unansweredCount -= 1
    if case .success(let bytes) = result { byteCount += bytes.count }
    return true
  }

  /// Fails every unanswered call that was sent, and drops those that were never sent.
  ///
  /// - Returns: how many have failed.
  @discardableResult
  mutating func abandon(_ error: RPCError) -> Int {
    let before = unansweredCount
    for number in first..<max(first, min(sentEnd, first + slots.count)) { _ = answer(number, .failure(error)) }
    while slots.count > max(0, sentEnd - first) { byteCount -= slots.removeLast().request.body.count }
    defer { unansweredCount = 0 }
    return before - unansweredCount
  }

  /// Removes the answered calls at the front, up to the first unanswered one.
  mutating func takeAnswered() -> [CallRunner.Answered] {
    var taken: [CallRunner.Answered] = []
    for slot in slots {
      guard let result = slot.result else { break }
      taken.append((slot.request, result))
      byteCount -= slot.request.body.count
      if case .success(let bytes) = result { byteCount -= bytes.count }
    }
    slots.removeFirst(taken.count)
    first += taken.count
    nextToSend = max(nextToSend, first)
    return taken
  }
}

import ProtomuxRPC

/// The calls in progress. They are sent in order, answered in any order, and taken out in order.
struct CallWindow {
  private struct Slot {
    let request: CallRequest
    /// When the call times out, including all attempts.
    let deadline: UInt64
    var result: Result<[UInt8], RPCError>?
  }

  private var slots: [Slot] = []
  /// The number of the first slot.
  private var first = 0
  /// The number of the next call to send.
  private var nextToSend = 0
  /// The number after the last call that was ever sent.
  private var sentEnd = 0
  private(set) var unansweredCount = 0
  /// Total size of the requests and replies in the window, in bytes.
  private(set) var byteCount = 0

  var count: Int { slots.count }
  var hasUnanswered: Bool { unansweredCount > 0 }
  var deadline: UInt64? { hasUnanswered ? slots.first { $0.result == nil }?.deadline : nil }

  /// Adds a call. An invalid request keeps its place in the order but is never sent.
  mutating func admit(_ request: CallRequest, deadline: UInt64) {
    guard request.problem == nil else {
      return slots.append(Slot(request: request, deadline: deadline, result: .success([])))
    }
    slots.append(Slot(request: request, deadline: deadline))
    unansweredCount += 1
    byteCount += request.body.count
  }

  /// Calls that are sent together.
  struct Batch {
    var numbers: [Int] = []
    var bodies: [[UInt8]] = []
    var deadline = UInt64.max
    /// The number after the last call that was looked at.
    let end: Int
  }

  /// All unanswered calls that were not sent on this connection yet.
  var unsent: Batch {
    var batch = Batch(end: first + slots.count)
    for (number, slot) in zip(nextToSend..., slots.dropFirst(nextToSend - first)) where slot.result == nil {
      batch.numbers.append(number)
      batch.bodies.append(slot.request.body)
      batch.deadline = min(batch.deadline, slot.deadline)
    }
    return batch
  }

  mutating func sent(_ batch: Batch) {
    nextToSend = max(nextToSend, batch.end)
    sentEnd = max(sentEnd, nextToSend)
  }

  /// After a connection has ended, all unanswered calls must be sent again.
  mutating func rewind() { nextToSend = first }

  /// Stores an answer. Returns false when the call has one already.
  mutating func answer(_ number: Int, _ result: Result<[UInt8], RPCError>) -> Bool {
    guard number >= first, number < first + slots.count, slots[number - first].result == nil else { return false }
    slots[number - first].result = result
    unansweredCount -= 1
    if case .success(let bytes) = result { byteCount += bytes.count }
    return true
  }

  /// Fails every unanswered call that was sent, and drops those that were never sent.
  mutating func abandon(_ error: RPCError) {
    for number in first..<max(first, min(sentEnd, first + slots.count)) { _ = answer(number, .failure(error)) }
    while slots.count > max(0, sentEnd - first) { byteCount -= slots.removeLast().request.body.count }
    unansweredCount = 0
  }

  /// Removes the answered calls at the front, up to the first unanswered one.
  mutating func takeAnswered() -> [(CallRequest, Result<[UInt8], RPCError>)] {
    var taken: [(CallRequest, Result<[UInt8], RPCError>)] = []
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

import ByteCoding
import NodeCore
import Registry

/// Long polls: `hold-version` and `lend-blocks` calls that wait for a final answer (docs/reference/formats/models.md §4).
struct LongPolls {
  typealias Answer = Result<[UInt8], RegistryFailure>

  private struct Call {
    let endTime: UInt64
    /// The caller's connection, if the call waits for a read-through lease.
    let reader: Fixed32?
    /// Returns the current answer, and whether it is provisional, so that the caller would ask again.
    let look: () -> (answer: Answer, isOpen: Bool)
    let reply: (Answer) -> Void
  }

  /// Bounds the waiting calls, since anybody may call and each call costs work on every tick.
  private static let limit = (count: 64, milliseconds: UInt64(1_000))

  private var calls: [Call] = []

  var nextDeadline: UInt64? { calls.map(\.endTime).min() }

  /// - Returns: false when the call must be answered now.
  mutating func add(
    for milliseconds: UInt64, at now: UInt64, reader: Fixed32?, look: @escaping () -> (answer: Answer, isOpen: Bool),
    reply: @escaping (Answer) -> Void
  ) -> Bool {
    guard milliseconds > 0, calls.count < Self.limit.count else { return false }
    calls.append(
      Call(endTime: now + min(milliseconds, Self.limit.milliseconds), reader: reader, look: look, reply: reply))
    return true
  }

  /// Answers a reader's waiting call with `notYet`. A reader has one lease, so its new call replaces the earlier one.
  mutating func endReadThrough(of reader: Fixed32) {
    guard let index = calls.firstIndex(where: { $0.reader == reader }) else { return }
    calls.remove(at: index).reply(.success([ReadThroughRequest.Answer.notYet.rawValue]))
  }

  /// Answers the calls that have a final result, or have timed out.
  mutating func answer(at now: UInt64) {
    calls.removeAll { call in
      let (answer, isOpen) = call.look()
      guard !isOpen || call.endTime <= now else { return false }
      call.reply(answer)
      return true
    }
  }
}
